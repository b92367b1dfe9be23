package dev.muster.runtime.view;

import dev.muster.membership.log.OneLineLogger;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.module.ResolvedModule;
import java.net.JarURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.jar.JarFile;
import java.util.stream.LongStream;
import java.util.zip.CRC32;
import org.slf4j.Logger;

/**
 * Hashes all code of a release, because no analysis of a function finds everything that it calls. The hash covers the
 * names and checksums of the class files, so it does not depend on paths, timestamps or the order of the class path.
 */
final class CodeHash {
    private static final Logger LOG = OneLineLogger.of(CodeHash.class);

    /** Bounds the start of a node that has a directory such as {@code /} on its class path. */
    private static final int MAX_FILES_PER_DIRECTORY = 200_000;

    private final Set<String> visited = new HashSet<>();
    private final LongStream.Builder fileHashes = LongStream.builder();

    private CodeHash() {}

    /** Hashes what the loaders of some classes can load. Code that cannot be read counts as new at every start. */
    static String of(Collection<Class<?>> classes) {
        return of(classes, Runtime.version().toString());
    }

    /** The JDK counts too, because it brings the rules of time zones and locales. */
    static String of(Collection<Class<?>> classes, String jdkVersion) {
        CodeHash hash = new CodeHash();
        try {
            hash.add(jdkVersion, 0);
            hash.addEntriesOfJvm();
            for (Class<?> type : classes) {
                hash.addOriginOf(type);
            }
            for (ClassLoader loader :
                    classes.stream().map(Class::getClassLoader).distinct().toList()) {
                if (loader != null) {
                    hash.addClassPath(loader);
                }
            }
            return Long.toHexString(hash.fileHashes.build().distinct().sum());
        } catch (IOException | UncheckedIOException | URISyntaxException | IllegalArgumentException unreadable) {
            LOG.warn(
                    "Failed to read the class path, so views recompute their rows after each restart: [{}]",
                    unreadable.toString());
            return Long.toHexString(ThreadLocalRandom.current().nextLong());
        }
    }

    private void addOriginOf(Class<?> type) throws IOException, URISyntaxException {
        CodeSource source = type.getProtectionDomain().getCodeSource();
        if (source != null && source.getLocation() != null) {
            addLocation(source.getLocation());
        }
    }

    /** Only the JVM lists its entries. Those of a loader show as the manifests of jars and the roots of directories. */
    private void addClassPath(ClassLoader loader) throws IOException, URISyntaxException {
        for (URL manifest : Collections.list(loader.getResources(JarFile.MANIFEST_NAME))) {
            if (!manifest.getProtocol().equals("file")) {
                addLocation(manifest);
            }
        }
        for (URL root : Collections.list(loader.getResources(""))) {
            if (root.getProtocol().equals("file")) {
                addLocation(root);
            }
        }
    }

    private void addEntriesOfJvm() throws IOException, URISyntaxException {
        for (String entry : System.getProperty("java.class.path", "").split(File.pathSeparator, -1)) {
            if (entry.endsWith(".jar") && Files.isRegularFile(Path.of(entry))) {
                addLocation(Path.of(entry).toUri().toURL());
            }
        }
        for (ResolvedModule module : ModuleLayer.boot().configuration().modules()) {
            Optional<URI> location = module.reference().location();
            if (location.isPresent()) {
                addLocation(location.get().toURL());
            }
        }
    }

    private void addLocation(URL location) throws IOException, URISyntaxException {
        // A jar is found both through its path and through its manifest.
        String entry = location.toString().replaceFirst("^jar:(.*)!/" + JarFile.MANIFEST_NAME, "$1");
        if (location.getProtocol().equals("jrt") || !visited.add(entry)) {
            return;
        }
        if (location.getProtocol().equals("file")) {
            addPath(Path.of(location.toURI()));
        } else if (location.openConnection() instanceof JarURLConnection connection) {
            connection.setUseCaches(false);
            try (JarFile jar = connection.getJarFile()) {
                addJar(jar);
            }
        } else {
            throw new IOException("cannot list the classes at " + location);
        }
    }

    private void addPath(Path path) throws IOException {
        if (Files.isDirectory(path)) {
            addFiles(path.toRealPath(), ".class", Integer.MAX_VALUE);
        } else if (path.toString().endsWith(".java")) { // The source launcher also compiles the files beside it.
            addFiles(path.resolveSibling(""), ".java", 1);
        } else {
            try (JarFile jar = new JarFile(path.toFile(), false)) {
                addJar(jar);
            }
        }
    }

    private void addFiles(Path directory, String suffix, int maxDepth) throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(directory, Set.of(FileVisitOption.FOLLOW_LINKS), maxDepth, new SimpleFileVisitor<>() {
            private int fileCount;

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                if (++fileCount > MAX_FILES_PER_DIRECTORY) {
                    throw new IOException(directory + " has more than " + MAX_FILES_PER_DIRECTORY + " files");
                }
                if (attributes.isRegularFile() && file.toString().endsWith(suffix) && Files.isReadable(file)) {
                    files.add(file);
                }
                return FileVisitResult.CONTINUE;
            }

            /** No class can be loaded from what is unreadable or gone. */
            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) {
                return FileVisitResult.CONTINUE;
            }
        });
        for (Path file : files) {
            CRC32 checksum = new CRC32();
            checksum.update(Files.readAllBytes(file));
            add(directory.relativize(file).toString().replace(File.separatorChar, '/'), checksum.getValue());
        }
    }

    /** A nested jar counts as a whole, because one without a manifest is not found otherwise. */
    private void addJar(JarFile jar) {
        jar.stream()
                .filter(entry ->
                        entry.getName().endsWith(".class") || entry.getName().endsWith(".jar"))
                .forEach(entry -> add(entry.getName(), entry.getCrc()));
    }

    private void add(String name, long checksum) {
        fileHashes.add(new SplittableRandom((long) name.hashCode() << Integer.SIZE | checksum).nextLong());
    }
}
