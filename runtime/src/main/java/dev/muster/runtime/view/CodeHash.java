package dev.muster.runtime.view;

import dev.muster.membership.log.OneLineLogger;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.jar.JarFile;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.slf4j.Logger;

/**
 * Hashes all code of a release, because no analysis of a function finds everything that it calls. The hash covers the
 * names and checksums of the class files, so it does not depend on paths, timestamps or the order of the class path.
 */
final class CodeHash {
    private static final Logger LOG = OneLineLogger.of(CodeHash.class);

    private final Set<String> visited = new HashSet<>();
    private final LongStream.Builder fileHashes = LongStream.builder();

    private CodeHash() {}

    /** Hashes what the loaders of some classes can load. Code that cannot be read counts as new at every start. */
    static String of(Collection<Class<?>> classes) {
        CodeHash hash = new CodeHash();
        try {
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

    /** Java has no list of a loader's entries. Each jar has a manifest, and each directory a root. */
    private void addClassPath(ClassLoader loader) throws IOException, URISyntaxException {
        for (URL manifest : Collections.list(loader.getResources(JarFile.MANIFEST_NAME))) {
            if (!manifest.getProtocol().equals("file")) {
                addLocation(manifest);
            }
        }
        for (URL root : Collections.list(loader.getResources(""))) {
            // The working directory is the default class path, and may be as large as the disk.
            if (root.getProtocol().equals("file") && !Files.isSameFile(Path.of(root.toURI()), Path.of(""))) {
                addLocation(root);
            }
        }
    }

    private void addLocation(URL location) throws IOException, URISyntaxException {
        if (!visited.add(location.toString()) || location.getProtocol().equals("jrt")) {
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
        List<Path> files;
        try (Stream<Path> all = Files.walk(directory, maxDepth)) {
            files = all.filter(file -> file.toString().endsWith(suffix)).toList();
        }
        for (Path file : files) {
            CRC32 checksum = new CRC32();
            checksum.update(Files.readAllBytes(file));
            add(directory.relativize(file).toString().replace(File.separatorChar, '/'), checksum.getValue());
        }
    }

    private void addJar(JarFile jar) {
        jar.stream()
                .filter(entry -> entry.getName().endsWith(".class"))
                .forEach(entry -> add(entry.getName(), entry.getCrc()));
    }

    private void add(String name, long checksum) {
        fileHashes.add(new SplittableRandom((long) name.hashCode() << Integer.SIZE | checksum).nextLong());
    }
}
