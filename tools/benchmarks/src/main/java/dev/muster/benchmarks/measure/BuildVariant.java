package dev.muster.benchmarks.measure;

import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * One who takes turns with the others: a subject as this checkout has built it, or Muster as another one has. A shared machine changes its speed
 * from minute to minute, so two builds can be compared only within one run.
 *
 * @param label its name in tables
 * @param subject what its JVMs are, by its name after {@code --subjects}
 * @param classPath of its JVMs
 */
public record BuildVariant(String label, String subject, String classPath) {
    /** A subject of this checkout. */
    public static BuildVariant ofThisCheckout(String subject) {
        return new BuildVariant(subject, subject, System.getProperty("java.class.path"));
    }

    /**
     * The subjects that are asked for, then Muster of the checkout that {@code --before} names.
     *
     * @throws IllegalArgumentException if a subject is not one of {@code knownSubjects}, or the benchmarks of that checkout are not built
     */
    public static List<BuildVariant> fromOptions(BenchOptions options, Defaults defaults, List<String> knownSubjects) {
        List<BuildVariant> variants = new ArrayList<>();
        options.choices("subjects", defaults, knownSubjects).forEach(subject -> variants.add(ofThisCheckout(subject)));
        options.baselineCheckout()
                .ifPresent(checkout -> variants.add(new BuildVariant("before", "muster", classPathIn(checkout))));
        return variants;
    }

    private static String classPathIn(Path checkout) {
        Path classes = checkout.toAbsolutePath().resolve("tools/benchmarks/target/classes");
        Path libraries = classes.resolveSibling("lib");
        if (!Files.isDirectory(classes) || !Files.isDirectory(libraries)) {
            throw new IllegalArgumentException(
                    "--before must be a checkout in which ./muster bench has been run, was " + checkout);
        }
        return classes + File.pathSeparator + libraries + File.separator + "*";
    }
}
