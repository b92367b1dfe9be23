package dev.muster.suites;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.membership.Member;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An application that is configured by its environment alone, unlike a node of the test kit. The test controls it
 * through its standard input and output, which also works across network namespaces.
 */
final class PipedNode {
    private static final int TALLIES = 20;

    private final Process process;
    private final Path log;

    static final class Tally extends DurableEntity<Tally, Long> {
        record Add() implements Request<Tally, Long> {}

        Tally() {
            super(0L);
            on(Add.class, add -> save(state() + 1).thenReply(total -> total));
        }
    }

    private PipedNode(Process process, Path log) {
        this.process = process;
        this.log = log;
    }

    public static void main(String[] arguments) throws IOException {
        PrintStream replies = System.out;
        System.setOut(System.err);
        Node node = Node.named("shop").entity(Tally.class, Tally::new).startOrExit();
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String command = commands.readLine(); command != null; command = commands.readLine()) {
            replies.println(command.equals("add") ? addToAll(node) : String.valueOf(countMembers(node)));
        }
        System.exit(0);
    }

    private static String addToAll(Node node) {
        String key = UUID.randomUUID().toString();
        return IntStream.range(0, TALLIES)
                .mapToObj(
                        id -> node.entity(Tally.class, "t" + id).once(key).ask(new Tally.Add(), Duration.ofMinutes(2)))
                .toList()
                .stream()
                .map(total -> total.toCompletableFuture()
                        .handle((value, failure) -> failure == null ? value : -1)
                        .join()
                        .toString())
                .collect(Collectors.joining(" "));
    }

    /** Returns 0 unless all members are up. */
    private static int countMembers(Node node) {
        List<Member> members = List.copyOf(node.membership().members());
        return members.stream().allMatch(member -> member.status() == Member.Status.UP) ? members.size() : 0;
    }

    static ProcessBuilder javaCommand(List<String> commandPrefix, Class<?> main, String... arguments) {
        List<String> command = new ArrayList<>(commandPrefix);
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx256m",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command);
    }

    static PipedNode start(List<String> commandPrefix, Map<String, String> environment) throws IOException {
        Path log = Files.createTempFile(Files.createDirectories(Path.of("target", "piped-nodes")), "node", ".log");
        ProcessBuilder command = javaCommand(commandPrefix, PipedNode.class).redirectError(log.toFile());
        command.environment().keySet().removeIf(name -> name.startsWith("MUSTER_"));
        command.environment().putAll(environment);
        return new PipedNode(command.start(), log);
    }

    /** Returns the number of members if all are up. Blocks until the node has started. */
    int memberCount() {
        return Integer.parseInt(call("members"));
    }

    /** Adds one to each tally, and returns the totals, with -1 for a failure. */
    List<Long> addToAll() {
        return Stream.of(call("add").split(" ", -1)).map(Long::valueOf).toList();
    }

    private String call(String command) {
        try {
            process.outputWriter().append(command).append('\n').flush();
            String reply = process.inputReader().readLine();
            if (reply == null) {
                throw new IOException("no reply");
            }
            return reply;
        } catch (IOException e) {
            throw new UncheckedIOException("The node has exited; see " + log, e);
        }
    }

    long pid() {
        return process.pid();
    }

    /** Sends SIGTERM and returns the exit code. */
    int stop() throws InterruptedException {
        process.toHandle().destroy();
        return process.waitFor();
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }
}
