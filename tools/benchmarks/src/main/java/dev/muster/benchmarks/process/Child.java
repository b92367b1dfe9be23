package dev.muster.benchmarks.process;

import dev.muster.harness.Jvm;
import dev.muster.harness.Output;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A JVM that a benchmark has started: takes commands, and ends when it is closed or the parent dies. */
public final class Child implements AutoCloseable {
    private static final String END = "@end";
    private static final Duration READY_WITHIN = Duration.ofSeconds(90);

    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final Jvm jvm;

    /** What a child runs: the class of that name on a class path. */
    public record Program(String classPath, Class<?> main) {}

    private Child(String name, ProcessBuilder command) throws IOException {
        jvm = Jvm.start(name, command, Output.lines(lines::add, () -> lines.add(END)));
    }

    /** Starts a child whose {@code main} gets {@code words} and serves {@link Commands}; {@link #awaitReady} says when it does. */
    public static Child start(String name, Class<?> main, List<String> flags, Words words) throws IOException {
        return start(name, new Program(System.getProperty("java.class.path"), main), flags, words, OptionalInt.empty());
    }

    /** The same with any classes, bound to one processor if {@code core} names one. */
    public static Child start(String name, Program program, List<String> flags, Words words, OptionalInt core)
            throws IOException {
        List<String> all = new ArrayList<>(flags);
        all.add("-Dlogback.configurationFile=quiet.xml");
        ProcessBuilder command =
                Jvm.command(all, program.classPath(), program.main().getName(), List.of(words.toString()));
        core.ifPresent(number -> command.command().addAll(0, List.of("taskset", "-c", Integer.toString(number))));
        return new Child(name, command);
    }

    /** Starts a child and waits until it is ready. */
    public static Child ready(String name, Class<?> main, List<String> flags, Words words)
            throws IOException, InterruptedException {
        Child child = start(name, main, flags, words);
        child.awaitReady();
        return child;
    }

    /** Waits until the child is ready. */
    public void awaitReady() throws InterruptedException {
        await(Commands.READY, READY_WITHIN);
    }

    /** Has the child do something and returns what it found. */
    public Words ask(String command, Words arguments, Duration limit) throws IOException, InterruptedException {
        say(command, arguments);
        return answer(limit);
    }

    /** Begins a command; {@link #answer} waits for its end. Meanwhile other children may be asked. */
    public void say(String command, Words arguments) throws IOException {
        jvm.say(command + " " + arguments);
    }

    /** The answer to the command that was said last. */
    public Words answer(Duration limit) throws InterruptedException {
        return Words.parse(await(Commands.DONE, limit));
    }

    /** Has all of them do the same at the same time, and returns what each found. */
    public static List<Words> askAll(List<Child> children, String command, Words arguments, Duration limit)
            throws IOException, InterruptedException {
        for (Child child : children) {
            child.say(command, arguments);
        }
        List<Words> answers = new ArrayList<>();
        for (Child child : children) {
            answers.add(child.answer(limit));
        }
        return answers;
    }

    /** The process id. */
    public long pid() {
        return jvm.process().pid();
    }

    /** Ends it at once, as {@code kill -9} does. */
    public void kill() {
        jvm.signalKill();
    }

    /** Holds all its threads still, as a long garbage collection does; it can still be killed. */
    public void pause() throws IOException, InterruptedException {
        jvm.pause().begin();
    }

    /** Closes the child's input, which ends it, and kills it if it has not ended soon. */
    @Override
    public void close() {
        jvm.askToEnd();
        jvm.endWithin(Duration.ofSeconds(10));
    }

    private String await(String wanted, Duration limit) throws InterruptedException {
        String name = jvm.name();
        long deadline = System.nanoTime() + limit.toNanos();
        while (true) {
            String line = lines.poll(Math.max(1, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
            if (line == null) {
                throw new IllegalStateException("[" + name + "] was not done within " + limit.toSeconds() + " s");
            }
            if (line.equals(END)) {
                lines.add(END);
                throw new IllegalStateException("[" + name + "] ended before it was done");
            }
            if (line.startsWith(Commands.FAILED)) {
                throw new IllegalStateException("[" + name + "] failed:" + line.substring(Commands.FAILED.length()));
            }
            if (line.startsWith(wanted)) {
                return line.substring(wanted.length());
            }
        }
    }
}
