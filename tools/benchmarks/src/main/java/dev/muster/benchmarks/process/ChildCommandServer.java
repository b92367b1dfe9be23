package dev.muster.benchmarks.process;

import dev.muster.harness.ChildJvm;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.LoggerFactory;

/**
 * The child's side of the line protocol. It executes one command per line of standard input and writes one reply line
 * for each, until the input is closed.
 */
public final class ChildCommandServer {
    static final String READY = "@ready";
    static final String DONE = "@done";
    static final String FAILED = "@failed";

    private final Map<String, Handler> commands = new LinkedHashMap<>();

    /** The implementation of one command. */
    @FunctionalInterface
    public interface Handler {
        /** Executes the command and returns its result. */
        NamedValues run(NamedValues arguments) throws Exception;
    }

    /** Sets up the child before it reports that it is ready. */
    @FunctionalInterface
    public interface Initializer {
        /** Starts the child's nodes and returns the commands to serve. */
        ChildCommandServer initialize() throws Exception;
    }

    /**
     * Runs the initializer, reports readiness, and serves commands until the parent closes the stream or dies. Then
     * halts the JVM.
     */
    public static void serve(Initializer initializer) {
        // Initialize SLF4J on a single thread; otherwise it warns about log calls that other threads make during
        // initialization.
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

    /** Registers the handler of a command. */
    public ChildCommandServer on(String name, Handler handler) {
        commands.put(name, handler);
        return this;
    }

    @SuppressWarnings("SystemOut") // standard output is the channel to the parent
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
