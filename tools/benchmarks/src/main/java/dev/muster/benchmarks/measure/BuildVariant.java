package dev.muster.benchmarks.measure;

import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * One build under test: a subject built from this checkout, or Muster built from another checkout. The speed of a
 * shared machine changes from minute to minute, so two builds can be compared only within one run.
 *
 * @param label the name in result tables
 * @param subject the system that its JVMs run, as named in {@code --subjects}
 * @param classPath the class path of its JVMs
 */
public record BuildVariant(String label, String subject, String classPath) {
    public static BuildVariant ofThisCheckout(String subject) {
        return new BuildVariant(subject, subject, System.getProperty("java.class.path"));
    }

    /**
     * Returns the selected subjects, followed by Muster from the checkout given with {@code --before}, if any. In a case without the subject {@code muster}, that checkout runs the first selected one.
     *
     * @throws IllegalArgumentException if a subject is unknown, or the benchmarks of the other checkout have not been
     *     built
     */
    public static List<BuildVariant> fromOptions(BenchOptions options, Defaults defaults, List<String> knownSubjects) {
        List<BuildVariant> variants = new ArrayList<>();
        options.choices("subjects", defaults, knownSubjects).stream()
                .distinct()
                .forEach(subject -> variants.add(ofThisCheckout(subject)));
        String baseline =
                knownSubjects.contains("muster") ? "muster" : variants.get(0).subject();
        options.baselineCheckout()
                .ifPresent(checkout -> variants.add(new BuildVariant("before", baseline, classPathIn(checkout))));
        return variants;
    }

    /** Starts a child JVM of this build, without waiting until it is ready. */
    public BenchProcess start(Class<?> main, List<String> jvmFlags, NamedValues params) throws IOException {
        return BenchProcess.start(
                label, new BenchProcess.Program(classPathOf(main), main), jvmFlags, params, OptionalInt.empty());
    }

    /** A checkout that is older than a case runs this checkout's benchmark classes with its own libraries. */
    private String classPathOf(Class<?> main) {
        String classFile = main.getName().replace('.', '/') + ".class";
        if (Stream.of(classPath.split(File.pathSeparator, -1)).anyMatch(entry -> new File(entry, classFile).isFile())) {
            return classPath;
        }
        URI ownClasses = URI.create(
                main.getProtectionDomain().getCodeSource().getLocation().toString());
        return Path.of(ownClasses) + File.pathSeparator + classPath;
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
