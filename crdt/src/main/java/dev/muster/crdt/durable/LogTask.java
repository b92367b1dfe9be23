package dev.muster.crdt.durable;

/**
 * A log operation that the replicator requests from its actor. The replicator requests no further operation until it
 * has received the result.
 */
public sealed interface LogTask {
    /** Calls the handler method for this kind of task. */
    void dispatchTo(Handler handler);

    /** Acquires the log's fence and reads all records. */
    record Open() implements LogTask {
        @Override
        public void dispatchTo(Handler handler) {
            handler.openLog();
        }
    }

    /** Appends a commit to the log. */
    record Append(LogCommit commit) implements LogTask {
        @Override
        public void dispatchTo(Handler handler) {
            handler.appendToLog(commit);
        }
    }

    /** Performs log tasks, with one method for each kind. */
    interface Handler {
        void openLog();

        void appendToLog(LogCommit commit);
    }
}
