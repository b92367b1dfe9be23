package dev.muster.benchmarks.process;

import dev.muster.harness.Jvm;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.LoggerFactory;

/** The child's side: carries out what the parent writes to standard input, one line at a time, until that ends. */
public final class Commands {
    static final String READY = "@ready";
    static final String DONE = "@done";
    static final String FAILED = "@failed";

    private final Map<String, Command> commands = new LinkedHashMap<>();

    /** One thing a child can do. */
    @FunctionalInterface
    public interface Command {
        /** Does it and answers what it found. */
        Words run(Words arguments) throws Exception;
    }

    /** Makes what a child needs before it is ready. */
    @FunctionalInterface
    public interface Start {
        /** Starts it and answers the commands. */
        Commands commands() throws Exception;
    }

    /** Starts, says that the child is ready, and serves until the parent closes the stream or dies; then halts the JVM. */
    public static void serve(Start start) {
        // Set up by one thread; else it complains of those that log meanwhile.
        LoggerFactory.getILoggerFactory();
        try {
            Commands commands = start.commands();
            say(READY);
            Jvm.followParent(line -> say(commands.answer(line)));
        } catch (Throwable failure) {
            failure.printStackTrace();
            say(FAILED + " to start: " + failure.toString().replace('\n', ' '));
        }
        Runtime.getRuntime().halt(0);
    }

    /** Adds a command. */
    public Commands on(String name, Command command) {
        commands.put(name, command);
        return this;
    }

    @SuppressWarnings("SystemOut") // the stream is the connection to the parent
    private static void say(String line) {
        System.out.println(line);
        System.out.flush();
    }

    private String answer(String line) {
        int blank = line.indexOf(' ');
        String name = blank < 0 ? line : line.substring(0, blank);
        Command command = commands.get(name);
        if (command == null) {
            return FAILED + " there is no command " + name;
        }
        try {
            return DONE + " " + command.run(Words.parse(blank < 0 ? "" : line.substring(blank)));
        } catch (Throwable failure) {
            failure.printStackTrace();
            return FAILED + " " + name + ": " + failure.toString().replace('\n', ' ');
        }
    }
}
