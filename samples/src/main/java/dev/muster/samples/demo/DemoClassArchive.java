package dev.muster.samples.demo;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.WorkDirectory;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The class data sharing archive from which the demo's nodes start. Thread safe.
 *
 * <p>There is no training run, which would delay the first demo. Instead, the first node lists the classes that it
 * loads, and a background process archives them once the cluster is up.
 */
final class DemoClassArchive {
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    private final Path directory;
    private final Path archive;
    private final Path loadedClasses;
    private final AtomicBoolean isRecording = new AtomicBoolean();

    /** Empties the directory, unless it contains the archive for this JDK and these jars. */
    DemoClassArchive(Path directory) throws IOException {
        this.directory = directory;
        archive = directory.resolve(cacheKey() + ".jsa");
        loadedClasses = directory.resolve("loaded.classlist");
        if (!Files.exists(archive)) {
            WorkDirectory.deleteRecursively(directory);
            Files.createDirectories(directory);
        }
    }

    /** Returns the JVM flags for the next node. Naming a missing archive would also disable the JDK's own archive. */
    List<String> nextNodeFlags() {
        if (Files.exists(archive)) {
            return List.of("-XX:SharedArchiveFile=" + archive, "-XX:+VerifySharedSpaces");
        }
        return isRecording.getAndSet(true) ? List.of() : List.of("-XX:DumpLoadedClassList=" + loadedClasses);
    }

    /** Starts to archive the classes that the first node has loaded so far, unless it started from the archive. */
    void createInBackground() {
        if (isRecording.get()) {
            Thread thread = new Thread(this::create, "demo-archive");
            thread.setDaemon(true);
            thread.start();
        }
    }

    private void create() {
        try {
            // The node is still appending to the list, so its last line may be incomplete.
            String loaded = Files.readString(loadedClasses);
            Path list = Files.writeString(
                    directory.resolve("archived.classlist"), loaded.substring(0, loaded.lastIndexOf('\n') + 1));
            Path unfinished =
                    directory.resolve("unfinished-" + ProcessHandle.current().pid());
            List<String> flags = new ArrayList<>(ChildJvm.smallNodeFlags());
            flags.addAll(
                    List.of("-Xshare:dump", "-XX:SharedClassListFile=" + list, "-XX:SharedArchiveFile=" + unfinished));
            // With -Xshare:dump, the JVM does not run the main class.
            Process dump = ChildJvm.processBuilder(flags, CLASS_PATH, DemoNode.class.getName(), List.of())
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve("dump.log").toFile())
                    .start();
            Runtime.getRuntime().addShutdownHook(new Thread(dump::destroyForcibly, "demo-archive-end"));
            if (dump.waitFor() == 0) {
                Files.move(unfinished, archive, StandardCopyOption.ATOMIC_MOVE);
            }
        } catch (IOException e) {
            System.err.println("muster demo: failed to create the class archive, so nodes start more slowly: " + e);
        } catch (IllegalStateException shuttingDown) {
            // It is too late for a shutdown hook. The process exits by itself, and the next demo deletes its file.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Hashes what the JVM validates before it uses an archive. */
    private static UUID cacheKey() {
        StringBuilder key = new StringBuilder(System.getProperty("java.home") + Runtime.version());
        for (String entry : CLASS_PATH.split(File.pathSeparator, -1)) {
            File jar = new File(entry);
            key.append(entry).append(jar.length()).append(' ').append(jar.lastModified());
        }
        return UUID.nameUUIDFromBytes(key.toString().getBytes(StandardCharsets.UTF_8));
    }
}
