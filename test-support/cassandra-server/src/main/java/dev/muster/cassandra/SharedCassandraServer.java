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
 * The one Cassandra of a build. The first test that needs it starts it, those of other processes and modules find it by a file, and it ends
 * with the Maven that runs them all, however that ends. Without Maven it ends with the process that asked for it.
 *
 * @param address where clients reach it, as {@code host:port}
 * @param process to be paused; whoever does that lets it go on
 */
public record SharedCassandraServer(String address, ProcessHandle process) {
    private static final String MAVEN_MAIN_CLASS = "org.codehaus.plexus.classworlds.launcher.Launcher";
    private static final String ADDRESS_FILE = "address";
    /** Tables are made faster where nobody needs them after the server has ended. */
    private static final List<String> NON_DURABLE_FLAGS = List.of("-Dcassandra.unsafesystem=true");

    /**
     * Finds the server, or starts it, which takes some ten seconds.
     *
     * @throws IllegalStateException if it does not start; the message says why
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
            CassandraServer started =
                    CassandraServer.start(directory, 0, new LaunchOptions("", NON_DURABLE_FLAGS, build));
            Files.writeString(
                    directory.resolve(ADDRESS_FILE), started.address() + " " + uniqueNameOf(started.process()));
            return new SharedCassandraServer(started.address(), started.process());
        }
    }

    /** The Maven above this process, or this process itself. */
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

    /** Tells a process from a later one that got the same id. */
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

    /** Removes what servers have left that ended, and one that was paused when its build was killed. */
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

    private static void deleteRecursively(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
