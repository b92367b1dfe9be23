package dev.muster.crdt.durable;

/** What a replicator wants done with the log. It wants nothing else until it has heard how that ended. */
public sealed interface LogTask {
    /** Calls the method of the handler that is for it. */
    void handledBy(Handler handler);

    /** Take the fence, and read all. */
    record Open() implements LogTask {
        @Override
        public void handledBy(Handler handler) {
            handler.open();
        }
    }

    /** Store a commit. */
    record Append(Commit commit) implements LogTask {
        @Override
        public void handledBy(Handler handler) {
            handler.append(commit);
        }
    }

    /** One method for each kind of task. */
    interface Handler {
        void open();

        void append(Commit commit);
    }
}
