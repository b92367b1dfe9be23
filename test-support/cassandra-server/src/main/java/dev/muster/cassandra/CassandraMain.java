package dev.muster.cassandra;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/** The main class of a {@link CassandraServer} process. It runs the Cassandra daemon until an owner process exits. */
final class CassandraMain {
    /** The system property that names a file in which the server reports how many ring members it considers up. */
    static final String LIVE_SERVERS_FILE = "ring.live-servers-file";

    private static final int POLL_INTERVAL_MILLIS = 250;

    private CassandraMain() {}

    /**
     * Starts the daemon, which is configured by system properties and {@code cassandra.yaml}. The daemon is loaded by
     * reflection, because its jars are on the class path of this process only.
     *
     * @param arguments the id of the owner process
     * @throws ReflectiveOperationException if the jars are missing
     */
    public static void main(String[] arguments) throws ReflectiveOperationException, IOException, InterruptedException {
        Optional<ProcessHandle> owner = ProcessHandle.of(Long.parseLong(arguments[0]));
        Thread watcher = new Thread(
                () -> {
                    owner.ifPresent(CassandraMain::awaitExit);
                    Runtime.getRuntime().halt(0);
                },
                "keeper-watch");
        watcher.setDaemon(true);
        watcher.start();
        Class.forName("org.apache.cassandra.service.CassandraDaemon")
                .getMethod("main", String[].class)
                .invoke(null, (Object) new String[0]);
        String file = System.getProperty(LIVE_SERVERS_FILE);
        if (file != null) {
            reportLiveServers(Path.of(file));
        }
    }

    /**
     * Writes the number of live servers to {@code file} whenever it changes, until the process exits. The parent polls
     * the file, so it needs no CQL driver or JMX port.
     */
    private static void reportLiveServers(Path file)
            throws ReflectiveOperationException, IOException, InterruptedException {
        Class<?> type = Class.forName("org.apache.cassandra.gms.Gossiper");
        Object gossiper = type.getField("instance").get(null);
        Method liveTokenOwners = type.getMethod("getLiveTokenOwners");
        int reported = -1;
        while (true) {
            int live = ((Set<?>) liveTokenOwners.invoke(gossiper)).size();
            if (live != reported) {
                Files.writeString(file, Integer.toString(live));
                reported = live;
            }
            Thread.sleep(POLL_INTERVAL_MILLIS);
        }
    }

    /** Also compares the command, because a zombie process still counts as alive but no longer has a command. */
    private static void awaitExit(ProcessHandle owner) {
        Optional<String> command = owner.info().command();
        try {
            while (owner.isAlive() && owner.info().command().equals(command)) {
                Thread.sleep(POLL_INTERVAL_MILLIS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
