abstract class Context {
    Node node;
    Path directory;
    Lock lock;
    Connection connection;

    abstract void sendBills(long token);

    abstract void runExport();
}

record Scheduler(long token) implements AutoCloseable {
    @Override
    public void close() {}
}

record Config(int limit) {
    static final Config DEFAULT = new Config(1);

    Config withLimit(int limit) {
        return new Config(limit);
    }
}
