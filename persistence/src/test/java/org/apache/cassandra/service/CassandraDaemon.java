package org.apache.cassandra.service;

/** A stub with the class name of the Cassandra server, for tests that only need a live process. */
public final class CassandraDaemon {
    private CassandraDaemon() {}

    /** Prints "running" and blocks forever. */
    public static void main(String[] arguments) throws InterruptedException {
        System.out.println("running");
        Thread.currentThread().join();
    }
}
