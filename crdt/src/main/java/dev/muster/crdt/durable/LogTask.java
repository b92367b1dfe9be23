package dev.muster.crdt.durable;

/** What a replicator wants done with the log. It wants nothing else until it has heard how that ended. */
public sealed interface LogTask {
    /** Calls the method of the handler that is for it. */
    void dispatchTo(Handler handler);

    /** Take the fence, and read all. */
    record Open() implements LogTask {
        @Override
        public void dispatchTo(Handler handler) {
            handler.openLog();
        }
    }

    /** Store a commit. */
    record Append(LogCommit commit) implements LogTask {
        @Override
        public void dispatchTo(Handler handler) {
            handler.appendToLog(commit);
        }
    }

    /** One method for each kind of task. */
    interface Handler {
        void openLog();

        void appendToLog(LogCommit commit);
    }
}
