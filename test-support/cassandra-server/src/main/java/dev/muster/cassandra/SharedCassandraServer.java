package dev.muster.cassandra;

import dev.muster.cassandra.CassandraServer.LaunchOptions;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The Cassandra server that all tests of one build share. The first test that needs it starts it, and tests in other
 * processes and modules find it through a file. It exits when the Maven process does, even if that is killed. Outside
 * Maven, it exits with the process that started it.
 *
 * @param address the address for clients, as {@code host:port}
 * @param process the server's process; a test that pauses it must resume it
 */
public record SharedCassandraServer(String address, ProcessHandle process) {
    private static final String MAVEN_MAIN_CLASS = "org.codehaus.plexus.classworlds.launcher.Launcher";
    private static final String ADDRESS_FILE = "address";

    private static final List<String> FLAGS = List.of(
            // Skips flushing the system tables, which speeds up table creation. The data is not needed afterward.
            "-Dcassandra.unsafesystem=true",
            // Each table takes about 1 MB of the heap, and the slow tests together leave more than 400.
            "-Xmx1g");

    /**
     * Returns the running server, or starts it, which takes about ten seconds.
     *
     * @throws IllegalStateException if it does not start; the message gives the reason
     */
    public static synchronized SharedCassandraServer findOrStart() throws IOException, InterruptedException {
        ProcessHandle build = findBuildProcess();
        Path builds = Files.createDirectories(CassandraServer.jarDirectory().resolveSibling("builds"));
        try (FileChannel lock =
                FileChannel.open(builds.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            Path directory = builds.resolve(uniqueNameOf(build));
            Optional<SharedCassandraServer> running = findRunningIn(directory);
            if (running.isPresent()) {
                return running.get();
            }
            removeStaleServers(builds);
            CassandraServer started = CassandraServer.start(directory, 0, new LaunchOptions("", FLAGS, build));
            Files.writeString(
                    directory.resolve(ADDRESS_FILE), started.address() + " " + uniqueNameOf(started.process()));
            return new SharedCassandraServer(started.address(), started.process());
        }
    }

    /** Returns the Maven process among this process's ancestors, or else this process. */
    private static ProcessHandle findBuildProcess() {
        return Stream.iterate(
                        Optional.of(ProcessHandle.current()),
                        Optional::isPresent,
                        current -> current.flatMap(ProcessHandle::parent))
                .flatMap(Optional::stream)
                .filter(SharedCassandraServer::isMaven)
                .findFirst()
                .orElse(ProcessHandle.current());
    }

    private static boolean isMaven(ProcessHandle process) {
        return List.of(process.info().arguments().orElse(new String[0])).contains(MAVEN_MAIN_CLASS);
    }

    /** Includes the start time, because process ids are reused. */
    private static String uniqueNameOf(ProcessHandle process) {
        long startMillis =
                process.info().startInstant().map(Instant::toEpochMilli).orElse(0L);
        return process.pid() + "-" + startMillis;
    }

    private static Optional<ProcessHandle> findProcess(String name) {
        return ProcessHandle.of(Long.parseLong(name.substring(0, name.indexOf('-'))))
                .filter(process -> uniqueNameOf(process).equals(name));
    }

    private static Optional<SharedCassandraServer> findRunningIn(Path directory) throws IOException {
        Path address = directory.resolve(ADDRESS_FILE);
        if (!Files.exists(address)) {
            return Optional.empty();
        }
        String[] fields = Files.readString(address).split(" ", -1);
        return findProcess(fields[1]).map(process -> new SharedCassandraServer(fields[0], process));
    }

    /**
     * Deletes the directories of servers that have exited, and kills any server that was paused when its build was
     * killed.
     */
    private static void removeStaleServers(Path builds) throws IOException {
        try (Stream<Path> directories = Files.list(builds).filter(Files::isDirectory)) {
            for (Path directory : directories.toList()) {
                Optional<SharedCassandraServer> server = findRunningIn(directory);
                if (server.isEmpty()
                        || findProcess(directory.getFileName().toString()).isEmpty()) {
                    server.ifPresent(leftover -> leftover.kill());
                    deleteRecursively(directory);
                }
            }
        }
    }

    private void kill() {
        process.destroyForcibly();
        process.onExit().join();
    }

    static void deleteRecursively(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
