package dev.muster.benchmarks.process;

import dev.muster.harness.ChildJvm;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.LoggerFactory;

/** The child's side: carries out what the parent writes to standard input, one line at a time, until that ends. */
public final class ChildCommandServer {
    static final String READY = "@ready";
    static final String DONE = "@done";
    static final String FAILED = "@failed";

    private final Map<String, Handler> commands = new LinkedHashMap<>();

    /** One thing a child can do. */
    @FunctionalInterface
    public interface Handler {
        /** Does it and answers what it found. */
        NamedValues run(NamedValues arguments) throws Exception;
    }

    /** Makes what a child needs before it is ready. */
    @FunctionalInterface
    public interface Initializer {
        /** Starts it and answers the commands. */
        ChildCommandServer initialize() throws Exception;
    }

    /** Starts, says that the child is ready, and serves until the parent closes the stream or dies; then halts the JVM. */
    public static void serve(Initializer initializer) {
        // Set up by one thread; else it complains of those that log meanwhile.
        LoggerFactory.getILoggerFactory();
        try {
            ChildCommandServer commands = initializer.initialize();
            writeLine(READY);
            ChildJvm.readParentLines(line -> writeLine(commands.execute(line)));
        } catch (Throwable failure) {
            failure.printStackTrace();
            writeLine(FAILED + " to start: " + failure.toString().replace('\n', ' '));
        }
        Runtime.getRuntime().halt(0);
    }

    /** Adds a command. */
    public ChildCommandServer on(String name, Handler handler) {
        commands.put(name, handler);
        return this;
    }

    @SuppressWarnings("SystemOut") // the stream is the connection to the parent
    private static void writeLine(String line) {
        System.out.println(line);
        System.out.flush();
    }

    private String execute(String line) {
        int spaceIndex = line.indexOf(' ');
        String name = spaceIndex < 0 ? line : line.substring(0, spaceIndex);
        Handler handler = commands.get(name);
        if (handler == null) {
            return FAILED + " unknown command " + name;
        }
        try {
            return DONE + " " + handler.run(NamedValues.parse(spaceIndex < 0 ? "" : line.substring(spaceIndex)));
        } catch (Throwable failure) {
            failure.printStackTrace();
            return FAILED + " " + name + ": " + failure.toString().replace('\n', ' ');
        }
    }
}
