package dev.muster.membership.downing;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The {@code muster sbr replay FILE} command. It finds the downing decisions in a node's log, explains each one,
 * evaluates it again, and shows what the other strategies would have done. It does not need an actor system, so it also
 * runs from an application's class path:
 *
 * <pre>{@code
 * java -cp 'lib/*' dev.muster.membership.downing.Replay replay node.log
 * }</pre>
 */
public final class Replay {
    private static final int EXIT_OK = 0;
    private static final int EXIT_MISMATCH = 1;
    private static final int EXIT_USAGE = 2;

    private final PrintStream out;
    private int decisionCount;
    private int mismatchCount;

    private Replay(PrintStream out) {
        this.out = out;
    }

    /**
     * Runs the command and exits the JVM. The exit code is 0 if every decision is reproduced, 1 if a decision is
     * malformed or now evaluates differently, and 2 if the arguments are wrong or the file cannot be read.
     *
     * @param arguments the word {@code replay}, followed by the path of the log file
     */
    public static void main(String[] arguments) {
        System.exit(run(System.out, System.err, arguments));
    }

    static int run(PrintStream out, PrintStream err, String... arguments) {
        if (arguments.length != 2 || !arguments[0].equals("replay")) {
            err.println("usage: muster sbr replay FILE");
            return EXIT_USAGE;
        }
        Replay replay = new Replay(out);
        try (BufferedReader lines = LogFileReader.open(Path.of(arguments[1]))) {
            int lineNumber = 0;
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                lineNumber++;
                replay.replayLine(lineNumber, line);
            }
        } catch (NoSuchFileException missing) {
            err.println("muster: file not found: " + arguments[1]);
            return EXIT_USAGE;
        } catch (IOException | InvalidPathException failure) {
            err.println("muster: cannot read " + arguments[1] + ": " + failure.getMessage());
            return EXIT_USAGE;
        }
        if (replay.decisionCount == 0) {
            out.println("no downing decisions found in this log; nodes log them at INFO and serve the most "
                    + "recent ones at /decisions");
        }
        out.println(replay.decisionCount + " decisions, " + replay.mismatchCount
                + " malformed or evaluated differently now");
        return replay.mismatchCount == 0 ? EXIT_OK : EXIT_MISMATCH;
    }

    private void replayLine(int lineNumber, String line) {
        try {
            Optional<Decision> decision = DecisionLogFormat.parse(line);
            decision.map(DecisionReview::of).ifPresent(review -> printReview(lineNumber, review));
        } catch (IllegalArgumentException malformed) {
            decisionCount++;
            mismatchCount++;
            out.println("line " + lineNumber + ": " + malformed.getMessage());
        }
    }

    private void printReview(int lineNumber, DecisionReview review) {
        decisionCount++;
        out.println("line " + lineNumber + ": " + review.summary());
        if (!review.matchesOriginal()) {
            mismatchCount++;
            out.println("  EVALUATED DIFFERENTLY: now " + review.judgement() + ", originally "
                    + review.decision().judgement());
        }
        review.describeAlternatives().forEach(alternative -> out.println("  " + alternative));
    }
}
