package dev.muster.shape;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A main source file of any module. Rules that cover all modules read source files, because no module has all the
 * others on its class path.
 *
 * @param module the module's directory
 * @param name the qualified name of the class, without {@code dev.muster.}
 */
record MainSource(Path module, String name, String text) {
    static final Path REPOSITORY = Path.of("..");

    private static final Pattern MODULE = Pattern.compile("<module>(.+)</module>");
    private static final Pattern USED_CLASS = Pattern.compile("dev\\.muster\\.((?:[a-z0-9]+\\.)+[A-Z*]\\w*)");

    static final List<MainSource> ALL = readAll();

    static String packageOf(String className) {
        return className.substring(0, className.lastIndexOf('.'));
    }

    String packageName() {
        return packageOf(name);
    }

    /** Returns the classes that the file imports or mentions by their qualified names. */
    Stream<String> usedClasses() {
        return USED_CLASS.matcher(text).results().map(found -> found.group(1));
    }

    /** Avoids {@code target}, where other tests create and delete files concurrently. */
    private static List<MainSource> readAll() {
        try {
            List<MainSource> sources = new ArrayList<>();
            for (MatchResult found : MODULE.matcher(Files.readString(REPOSITORY.resolve("pom.xml")))
                    .results()
                    .toList()) {
                Path module = REPOSITORY.resolve(found.group(1));
                Path root = module.resolve("src/main/java/dev/muster");
                for (Path file : javaFilesIn(root)) {
                    String name = root.relativize(file)
                            .toString()
                            .replaceFirst("\\.java$", "")
                            .replaceAll("[/\\\\]", ".");
                    sources.add(new MainSource(module, name, Files.readString(file)));
                }
            }
            return List.copyOf(sources);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    private static List<Path> javaFilesIn(Path root) throws IOException {
        if (!Files.isDirectory(root)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(file -> file.toString().endsWith(".java")).toList();
        }
    }
}
