package dev.muster.cassandra;

import dev.muster.cassandra.CassandraServer.Launch;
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
public record BuildServer(String address, ProcessHandle process) {
    private static final String MAVEN = "org.codehaus.plexus.classworlds.launcher.Launcher";
    private static final String ADDRESS = "address";
    /** Tables are made faster where nobody needs them after the server has ended. */
    private static final List<String> FORGETFUL = List.of("-Dcassandra.unsafesystem=true");

    /**
     * Finds the server, or starts it, which takes some ten seconds.
     *
     * @throws IllegalStateException if it does not start; the message says why
     */
    public static synchronized BuildServer find() throws IOException, InterruptedException {
        ProcessHandle build = build();
        Path builds = Files.createDirectories(CassandraServer.jars().resolveSibling("builds"));
        try (FileChannel lock =
                FileChannel.open(builds.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            Path folder = builds.resolve(name(build));
            Optional<BuildServer> running = in(folder);
            if (running.isPresent()) {
                return running.get();
            }
            removeEnded(builds);
            CassandraServer started = CassandraServer.start(folder, 0, new Launch("", FORGETFUL, build));
            Files.writeString(folder.resolve(ADDRESS), started.address() + " " + name(started.process()));
            return new BuildServer(started.address(), started.process());
        }
    }

    /** The Maven above this process, or this process itself. */
    private static ProcessHandle build() {
        return Stream.iterate(
                        Optional.of(ProcessHandle.current()),
                        Optional::isPresent,
                        at -> at.flatMap(ProcessHandle::parent))
                .flatMap(Optional::stream)
                .filter(BuildServer::isMaven)
                .findFirst()
                .orElse(ProcessHandle.current());
    }

    private static boolean isMaven(ProcessHandle process) {
        return List.of(process.info().arguments().orElse(new String[0])).contains(MAVEN);
    }

    /** Tells a process from a later one that got the same id. */
    private static String name(ProcessHandle process) {
        long startMillis =
                process.info().startInstant().map(Instant::toEpochMilli).orElse(0L);
        return process.pid() + "-" + startMillis;
    }

    private static Optional<ProcessHandle> named(String name) {
        return ProcessHandle.of(Long.parseLong(name.substring(0, name.indexOf('-'))))
                .filter(process -> name(process).equals(name));
    }

    private static Optional<BuildServer> in(Path folder) throws IOException {
        Path address = folder.resolve(ADDRESS);
        if (!Files.exists(address)) {
            return Optional.empty();
        }
        String[] words = Files.readString(address).split(" ", -1);
        return named(words[1]).map(process -> new BuildServer(words[0], process));
    }

    /** Removes what servers have left that ended, and one that was paused when its build was killed. */
    private static void removeEnded(Path builds) throws IOException {
        try (Stream<Path> folders = Files.list(builds).filter(Files::isDirectory)) {
            for (Path folder : folders.toList()) {
                Optional<BuildServer> server = in(folder);
                if (server.isEmpty() || named(folder.getFileName().toString()).isEmpty()) {
                    server.ifPresent(left -> left.end());
                    delete(folder);
                }
            }
        }
    }

    private void end() {
        process.destroyForcibly();
        process.onExit().join();
    }

    private static void delete(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
