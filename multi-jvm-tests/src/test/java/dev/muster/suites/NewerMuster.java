package dev.muster.suites;

import dev.muster.harness.WorkDirectory;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Plays a later release of Muster. It is the current code, except that it adds an extension that no release knows to every
 * block of extensions that it writes.
 */
final class NewerMuster {
    /** The folder into which {@link #unpack} puts the release, for {@code @ClusterTest(release = ...)}. */
    static final String FOLDER = "target/releases/newer";

    /** The content of the extension, by which a test finds it in the store. */
    static final String CONTENT = "added by a newer release";

    static final int TAG = 4711;

    /** The system property that makes a node mark the extension as required. */
    static final String IS_REQUIRED = "muster-test.newer-release.is-required";

    private static final Path SOURCE =
            Path.of("../membership/src/main/java/dev/muster/membership/wire/Extensions.java");
    private static final String WRITE = "public void write(FrameWriter out) {";
    private static final String NEWER_WRITE = """
            public void write(FrameWriter out) {
                java.util.function.Consumer<FrameWriter> content = added -> added.writeString("%1$s");
                with(Boolean.getBoolean("%3$s") ? Extension.required(%2$d, content) : Extension.optional(%2$d, content))
                        .writeUnchanged(out);
            }

            private void writeUnchanged(FrameWriter out) {""".formatted(CONTENT, TAG, IS_REQUIRED);

    private NewerMuster() {}

    static void unpack() throws IOException {
        String source = Files.readString(SOURCE);
        if (!source.contains(WRITE)) {
            throw new IllegalStateException(SOURCE + " must contain the line " + WRITE);
        }
        Path folder = Path.of(FOLDER);
        WorkDirectory.deleteRecursively(folder);
        Files.writeString(
                Files.createDirectories(folder).resolve(SOURCE.getFileName()), source.replace(WRITE, NEWER_WRITE));
    }

    static Release release() {
        return Release.of(Path.of(FOLDER));
    }
}
