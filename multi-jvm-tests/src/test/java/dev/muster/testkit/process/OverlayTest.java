package dev.muster.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.testkit.classpath.ClassFiles;
import dev.muster.testkit.classpath.ClassPathOverlay;
import dev.muster.testkit.classpath.DirectoryJar;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class OverlayTest {
    private static final List<String> FLAGS = List.of("-XX:SharedArchiveFile=some.jsa");

    @TempDir
    Path folder;

    @Test
    void a_process_finds_compiled_sources_before_the_classes_of_the_test() throws Exception {
        write("sources/Tally.java", """
                package dev.muster.testkit.process;
                final class Tally implements AutoCloseable {
                    long add(long amount) { return -amount; }
                    @Override public void close() {}
                }""");
        ClassPathOverlay former = ClassPathOverlay.of(List.of(folder.resolve("sources")), folder);

        try (Conductor conductor = Conductor.open()) {
            JvmProcess<Tally> process = conductor.launch(
                    JvmLaunchSpec.of("former", folder.resolve("former.log")).withOverlay(former), Tally::new);

            assertThat(process.<Long>call(tally -> tally.add(3), Until.PATIENCE))
                    .isEqualTo(-3);
        }
    }

    @Test
    void sources_that_do_not_compile_are_rejected_with_the_compiler_output() throws IOException {
        write("sources/Cart.java", "final class Cart extends Nowhere {}");

        assertThatThrownBy(() -> ClassPathOverlay.of(List.of(folder.resolve("sources")), folder))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("Cart.java:1")
                .hasMessageContaining("Nowhere");
    }

    @Test
    void sources_may_use_bundled_jars_and_include_resources() throws IOException {
        write("library/Price.java", "class Price {}");
        Path library = ClassPathOverlay.of(List.of(folder.resolve("library")), folder)
                .jars()
                .get(0);
        write("sources/Cart.java", "final class Cart extends Price {}");
        write("sources/shop/names.txt", "tea");
        Path jars = Files.createDirectories(folder.resolve("jars"));
        Files.copy(library, jars.resolve("library.jar"));

        ClassPathOverlay both = ClassPathOverlay.of(List.of(jars, folder.resolve("sources")), folder);

        assertThat(both.classNames()).containsExactlyInAnyOrder("Cart.class", "Price.class");
        assertThat(ClassFiles.containsAny(both.jars(), List.of("shop/names.txt")))
                .isTrue();
    }

    @Test
    void the_archive_is_used_if_the_overlay_shadows_only_test_directories() throws IOException {
        Path library = jar("library", "Library.class");
        Path test = jar("test", "Cart.class");
        Path former = jar("former", "Cart.class");

        JvmStartupOptions startupOptions =
                new JvmStartupOptions(List.of(library), List.of(test), FLAGS).withOverlay(overlay(former));

        assertThat(startupOptions).isEqualTo(new JvmStartupOptions(List.of(library), List.of(former, test), FLAGS));
    }

    @Test
    void an_overlay_that_shadows_an_archived_jar_comes_first_and_disables_the_archive() throws IOException {
        Path application = jar("application", "Cart.class");
        Path test = jar("test", "CartIT.class");
        Path former = jar("former", "Cart.class");

        JvmStartupOptions startupOptions =
                new JvmStartupOptions(List.of(application), List.of(test), FLAGS).withOverlay(overlay(former));

        assertThat(startupOptions)
                .isEqualTo(new JvmStartupOptions(List.of(), List.of(former, application, test), List.of()));
    }

    @Test
    void replaced_entries_are_removed_but_the_kit_is_kept() throws IOException {
        String replaced = ClassFiles.resourceNameOf(Tally.class);
        Path library = jar("library", replaced, "New.class");
        Path kit = jar("kit", replaced, ClassFiles.resourceNameOf(ClassPathOverlay.class));
        Path former = jar("former", replaced);

        JvmStartupOptions startupOptions = new JvmStartupOptions(List.of(library), List.of(kit), FLAGS)
                .withOverlay(overlay(former).replacing(List.of(Tally.class)));

        assertThat(startupOptions).isEqualTo(new JvmStartupOptions(List.of(), List.of(former, kit), List.of()));
    }

    private static ClassPathOverlay overlay(Path jar) {
        return new ClassPathOverlay(List.of(jar), List.of());
    }

    private Path jar(String name, String... files) throws IOException {
        for (String file : files) {
            write(name + "/" + file, name);
        }
        return DirectoryJar.getOrCreate(folder.resolve(name), folder).orElseThrow();
    }

    private void write(String file, String content) throws IOException {
        Path path = folder.resolve(file);
        Files.createDirectories(path.getParent());
        Files.writeString(path, content);
    }
}
