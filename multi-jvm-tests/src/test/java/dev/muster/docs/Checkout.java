package dev.muster.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The files of the repository in which the tests run. */
final class Checkout {
    /** Tests run in the directory of their module, which is directly below the root. */
    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private static final Set<String> GENERATED_DIRECTORIES = Set.of("target", "node_modules");

    private Checkout() {}

    /**
     * Returns the files below {@code directory} whose names end in {@code suffix}, skipping build output and hidden
     * directories.
     */
    static List<Path> files(String directory, String suffix) {
        Path start = ROOT.resolve(directory);
        List<Path> files = new ArrayList<>();
        try {
            Files.walkFileTree(start, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult preVisitDirectory(Path path, BasicFileAttributes attributes) {
                    String name = path.getFileName().toString();
                    boolean isSkipped = name.startsWith(".") || GENERATED_DIRECTORIES.contains(name);
                    return isSkipped && !path.equals(start) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFile(Path path, BasicFileAttributes attributes) {
                    if (path.toString().endsWith(suffix)) {
                        files.add(path);
                    }
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return files.stream().sorted().toList();
    }

    static String read(Path file) {
        try {
            return Files.readString(file).replace("\r\n", "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
