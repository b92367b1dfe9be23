package dev.muster.testkit.classpath;

import dev.muster.harness.WorkDirectory;
import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/** Compiles directories of Java sources and resources into a jar. Source files need not be laid out by package. */
record SourceCompiler(List<Path> directories) {
    /**
     * Returns a jar with the compiled classes and the resources.
     *
     * @param dependencies jars that precede the test's class path during compilation
     */
    Path compile(List<Path> dependencies, Path cache) throws IOException {
        Path classes = Files.createTempDirectory(cache, "sources-");
        try {
            List<Path> sources = new ArrayList<>();
            for (Path directory : directories) {
                for (Path file : ClassPathOverlay.listFiles(directory)) {
                    if (file.toString().endsWith(".java")) {
                        sources.add(file);
                    } else {
                        Path copy = classes.resolve(directory.relativize(file).toString());
                        Files.createDirectories(copy.getParent());
                        Files.copy(file, copy);
                    }
                }
            }
            compile(sources, dependencies, classes);
            return DirectoryJar.getOrCreate(classes, cache).orElseThrow();
        } finally {
            WorkDirectory.deleteRecursively(classes);
        }
    }

    private static void compile(List<Path> sources, List<Path> dependencies, Path classes) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        if (compiler == null) {
            throw new IllegalStateException("Compiling the sources of a release requires a JDK, but this is a JRE: "
                    + System.getProperty("java.home"));
        }
        String classPath = Stream.concat(dependencies.stream().map(Path::toString), Stream.of(ClassPath.rawClassPath()))
                .collect(Collectors.joining(File.pathSeparator));
        List<String> options = List.of(
                "-classpath",
                classPath,
                "-d",
                classes.toString(),
                "-proc:none",
                "-implicit:none",
                "-nowarn",
                "-parameters");
        StringWriter messages = new StringWriter();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
            boolean isCompiled = compiler.getTask(
                            messages, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
                    .call();
            if (!isCompiled) {
                throw new IllegalArgumentException("sources must compile against the test's class path:\n" + messages);
            }
        }
    }
}
