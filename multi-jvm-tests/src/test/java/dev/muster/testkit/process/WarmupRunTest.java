package dev.muster.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.classpath.CacheDirectory;
import dev.muster.testkit.classpath.ClassPath;
import dev.muster.testkit.classpath.DirectoryJar;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("real-time")
class WarmupRunTest {
    private static final String FROM_ARCHIVE = "shared objects file (top)";

    @TempDir
    Path folder;

    @Test
    void warmed_up_classes_load_from_the_archive_and_the_class_path_has_only_jars() throws Exception {
        try (Conductor conductor = Conductor.open(warmup(Tally::new))) {
            JvmProcess<Tally> process = conductor.launch(
                    JvmLaunchSpec.of("n1", folder.resolve("n1.log")).withFlags(List.of("-Xlog:class+load")),
                    Tally::new);
            String classPath = process.call(tally -> System.getProperty("java.class.path"), Until.PATIENCE);

            assertThat(Files.readAllLines(process.log()))
                    .anyMatch(line -> line.contains(Tally.class.getName()) && line.contains(FROM_ARCHIVE));
            assertThat(classPath.split(File.pathSeparator))
                    .allMatch(entry -> entry.endsWith(".jar") && Files.isRegularFile(Path.of(entry)));
            assertThat(process.<Long>call(tally -> tally.add(3), Until.PATIENCE))
                    .isEqualTo(3);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Xshare:off", "-XX:+UseParallelGC", "-XX:-UseCompressedClassPointers", "-Xmx64m"})
    void a_flag_incompatible_with_the_archive_does_not_prevent_startup(String flag) throws Exception {
        try (Conductor conductor = Conductor.open(warmup(Tally::new))) {
            JvmProcess<Tally> process = conductor.launch(
                    JvmLaunchSpec.of("n1", folder.resolve("n1.log")).withFlags(List.of(flag)), Tally::new);

            assertThat(process.<Long>call(tally -> tally.add(3), Until.PATIENCE))
                    .isEqualTo(3);
        }
    }

    @Test
    void processes_start_without_an_archive_when_the_warmup_fails() throws Exception {
        WarmupRun failing = warmup(() -> {
            throw new IllegalStateException("stage fright");
        });

        try (Conductor conductor = Conductor.open(failing)) {
            JvmProcess<Tally> process = conductor.launch(JvmLaunchSpec.of("n1", folder.resolve("n1.log")), Tally::new);

            assertThat(process.<Long>call(tally -> tally.add(3), Until.PATIENCE))
                    .isEqualTo(3);
        }
        assertThat(filesIn(failing.cacheDirectory())).noneMatch(name -> name.contains(".jsa"));
    }

    @Test
    void an_archive_is_kept_for_the_next_run() throws Exception {
        WarmupRun warmup = warmup(Tally::new);
        Files.createDirectories(warmup.cacheDirectory());
        ClassPath classPath = ClassPath.ofThisJvm().packDirectories(warmup.cacheDirectory());
        Path first = CdsArchive.getOrCreate(warmup, classPath).orElseThrow();
        FileTime made = Files.getLastModifiedTime(first);

        Path second = CdsArchive.getOrCreate(warmup, classPath).orElseThrow();

        assertThat(second).isEqualTo(first);
        assertThat(Files.getLastModifiedTime(second)).isEqualTo(made);
    }

    @Test
    void concurrent_builds_share_one_warmup() throws Exception {
        String cache = folder.resolve("cache").toString();
        List<String> found;
        try (Conductor conductor = Conductor.open()) {
            JvmProcess<Tally> one = conductor.launch(JvmLaunchSpec.of("b1", folder.resolve("b1.log")), Tally::new);
            JvmProcess<Tally> two = conductor.launch(JvmLaunchSpec.of("b2", folder.resolve("b2.log")), Tally::new);
            CompletableFuture<String> first = CompletableFuture.supplyAsync(() -> flagsIn(one, cache));
            CompletableFuture<String> second = CompletableFuture.supplyAsync(() -> flagsIn(two, cache));
            found = List.of(first.get(2, TimeUnit.MINUTES), second.get(90, TimeUnit.SECONDS));
        }

        assertThat(found.get(0)).contains("-XX:SharedArchiveFile=").isEqualTo(found.get(1));
        assertThat(filesIn(Path.of(cache)).filter(name -> name.endsWith(".jsa")))
                .hasSize(1);
        assertThat(filesIn(Path.of(cache))).noneMatch(name -> name.endsWith(".unfinished"));
    }

    @Test
    void directories_with_equal_content_share_a_jar_and_an_empty_one_needs_none() throws Exception {
        Path one = Files.createDirectories(folder.resolve("one/x"));
        Path other = Files.createDirectories(folder.resolve("other/x"));
        Path empty = Files.createDirectories(folder.resolve("empty/x"));
        Files.writeString(one.resolve("y.txt"), "hello");
        Files.writeString(other.resolve("y.txt"), "hello");

        Path jar = DirectoryJar.getOrCreate(one.getParent(), folder).orElseThrow();

        assertThat(DirectoryJar.getOrCreate(other.getParent(), folder)).contains(jar);
        assertThat(DirectoryJar.getOrCreate(empty.getParent(), folder)).isEmpty();
        Files.writeString(other.resolve("y.txt"), "hullo");
        assertThat(DirectoryJar.getOrCreate(other.getParent(), folder).orElseThrow())
                .isNotEqualTo(jar);
        try (java.util.zip.ZipFile zip = new java.util.zip.ZipFile(jar.toFile())) {
            assertThat(zip.stream().map(java.util.zip.ZipEntry::getName)).containsExactly("x/", "x/y.txt");
        }
    }

    private WarmupRun warmup(TargetFactory<? extends AutoCloseable> start) {
        return new WarmupRun(start, folder.resolve("cache"));
    }

    private static String flagsIn(JvmProcess<Tally> build, String cache) {
        try {
            return build.call(
                    tally -> JvmStartupOptions.getOrPrepare(new WarmupRun(Tally::new, Path.of(cache)))
                            .flags()
                            .toString(),
                    Until.PATIENCE.multipliedBy(3));
        } catch (InterruptedException interrupted) {
            throw new IllegalStateException(interrupted);
        }
    }

    private static Stream<String> filesIn(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).toList().stream();
        }
    }

    @Test
    void finds_a_class_whose_directory_is_on_the_class_path_under_another_name() throws Exception {
        Path real = Path.of(
                Tally.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        Path link = Files.createSymbolicLink(folder.resolve("classes"), real);

        assertThat(new ClassPath(List.of(), List.of(link)).isLoadedFromDirectory(Tally.class))
                .isTrue();
    }

    @Test
    void a_jar_replaced_by_one_of_the_same_size_and_time_gets_another_archive() throws Exception {
        WarmupRun warmup = warmup(Tally::new);
        Path jar = Files.writeString(folder.resolve("library.jar"), "old");
        FileTime time = Files.getLastModifiedTime(jar);
        ClassPath classPath = new ClassPath(List.of(jar), List.of());
        String before = CdsArchive.cacheKey(warmup, classPath);

        Files.delete(jar);
        Files.writeString(jar, "new");
        Files.setLastModifiedTime(jar, time);

        assertThat(CdsArchive.cacheKey(warmup, classPath)).isNotEqualTo(before);
    }

    @Test
    void the_most_recently_used_files_are_kept_regardless_of_age() throws Exception {
        CacheDirectory cache = new CacheDirectory(folder);
        Path old = Files.createFile(folder.resolve("folder-old.jar"));
        Path middle = Files.createFile(folder.resolve("folder-middle.jar"));
        Path recent = Files.createFile(folder.resolve("folder-recent.jar"));
        Files.createFile(folder.resolve("folder-1.unfinished"));
        Files.setLastModifiedTime(old, FileTime.fromMillis(1_000));
        Files.setLastModifiedTime(middle, FileTime.fromMillis(2_000));
        Files.setLastModifiedTime(recent, FileTime.fromMillis(3_000));

        cache.markUsed(List.of(old));
        cache.evictLeastRecentlyUsed(".jar", 2);
        cache.deleteUnfinished();

        assertThat(old).exists();
        assertThat(Files.getLastModifiedTime(old)).isEqualTo(FileTime.fromMillis(1_000));
        assertThat(middle).doesNotExist();
        assertThat(recent).exists();
        assertThat(filesIn(folder)).noneMatch(name -> name.endsWith(".unfinished"));
    }

    @Test
    void the_archive_of_a_warmup_that_exited_abnormally_is_not_used() throws Exception {
        WarmupRun warmup = warmup(WarmupRunTest::breaking);

        Conductor.open(warmup).close();

        assertThat(filesIn(warmup.cacheDirectory())).noneMatch(name -> name.contains(".jsa"));
    }

    /** Returns a target whose JVM writes a partial archive and exits with an error on shutdown. */
    private static Tally breaking() {
        String flag = java.lang.management.ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(argument -> argument.startsWith("-XX:ArchiveClassesAtExit="))
                .findFirst()
                .orElseThrow();
        Path archive = Path.of(flag.substring(flag.indexOf('=') + 1));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                Files.writeString(archive, "half");
            } catch (IOException failure) {
                throw new java.io.UncheckedIOException(failure);
            } finally {
                Runtime.getRuntime().halt(1);
            }
        }));
        return new Tally();
    }
}
