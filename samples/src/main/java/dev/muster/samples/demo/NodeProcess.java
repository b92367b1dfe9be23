package dev.muster.samples.demo;

import dev.muster.harness.Jvm;
import dev.muster.harness.LogTail;
import dev.muster.harness.Output;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One node in a process of its own. The process ends when this one does, however that happens. Thread safe. */
final class NodeProcess {
    private final Path log;
    private final CompletableFuture<Addresses> addresses = new CompletableFuture<>();
    private final long beginNanos = System.nanoTime();
    private final Jvm jvm;
    private volatile boolean wasTold;

    /**
     * Where a node was reached when it came up.
     *
     * @param cluster for members, as {@code host:port}
     * @param page for people
     * @param id the node as others know it, which tells this run from others at that address
     * @param startTime from the start of the process until the node was up
     */
    record Addresses(String cluster, URI page, String id, Duration startTime) {}

    /**
     * Starts a process; does not wait for the node.
     *
     * @param flags of its JVM, beside the usual ones
     * @param arguments what {@link DemoNode} is told, beside the name
     * @param folder where its log goes, behind what an earlier process of that name has written
     */
    NodeProcess(String name, List<String> flags, List<String> arguments, Path folder) throws IOException {
        log = Files.createDirectories(folder).resolve(name + ".log");
        List<String> all = new ArrayList<>(Jvm.smallNodeFlags());
        all.addAll(flags);
        ProcessBuilder command = Jvm.command(
                all,
                System.getProperty("java.class.path"),
                DemoNode.class.getName(),
                List.of("--with-parent", "--name", name));
        command.command().addAll(arguments);
        command.redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        jvm = Jvm.start(name, command, Output.lines(this::hear, () -> neverUp(name)));
    }

    String name() {
        return jvm.name();
    }

    long pid() {
        return jvm.process().pid();
    }

    boolean isAlive() {
        return jvm.process().isAlive();
    }

    /** Whether the process has ended, and nobody had told it to. */
    boolean hasEndedByItself() {
        return !isAlive() && !wasTold;
    }

    /** Runs {@code action}, in some thread, when the process has ended without being told to. */
    void whenEndedByItself(Runnable action) {
        jvm.whenEnded(() -> {
            if (!wasTold) {
                action.run();
            }
        });
    }

    /** Runs {@code action}, in some thread, when the process has ended, however that happened. */
    void whenEnded(Runnable action) {
        jvm.whenEnded(action);
    }

    /** Tells the node that the process of another one has ended. */
    void tellEnded(Addresses other) {
        try {
            jvm.say(DemoNode.ENDED + " " + other.id());
        } catch (IOException e) {
            // It is gone, too.
        }
    }

    Path log() {
        return log;
    }

    /** The addresses, once the node is up; fails with a sentence if it does not come up. */
    CompletableFuture<Addresses> up() {
        return addresses;
    }

    /** Ends the process as {@code kill -9} does, and waits until it is gone. */
    void kill() {
        wasTold = true;
        jvm.kill();
    }

    /** Asks the process to leave and end; see {@link #endWithin}. */
    void askToEnd() {
        wasTold = true;
        jvm.askToEnd();
    }

    /** Waits for the process to end, and ends it by force if it takes too long. */
    void endWithin(Duration limit) {
        jvm.endWithin(limit);
    }

    private void hear(String line) {
        String[] words = line.split(" ", -1);
        if (words.length == 4 && words[0].equals(DemoNode.READY)) {
            Duration startTime = Duration.ofNanos(System.nanoTime() - beginNanos);
            addresses.complete(new Addresses(words[1], URI.create(words[2]), words[3], startTime));
        }
    }

    private void neverUp(String name) {
        if (!addresses.isDone()) {
            String last = LogTail.of(log, 1);
            String said = last.isEmpty() ? "it said nothing" : last + " (all of it: " + log + ")";
            addresses.completeExceptionally(new IllegalStateException(name + " ended before it was up: " + said));
        }
    }
}
