package dev.muster.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.testkit.classpath.ClassFiles;
import dev.muster.testkit.classpath.FolderJar;
import dev.muster.testkit.classpath.Overlay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
        Overlay former = Overlay.of(List.of(folder.resolve("sources")), folder);

        try (Conductor conductor = Conductor.open()) {
            JvmProcess<Tally> process = conductor.launch(
                    Launch.of("former", folder.resolve("former.log")).withOverlay(former), Tally::new);

            assertThat(process.<Long>call(tally -> tally.add(3), Until.PATIENCE))
                    .isEqualTo(-3);
        }
    }

    @Test
    void sources_that_do_not_compile_are_refused_with_the_words_of_the_compiler() throws IOException {
        write("sources/Cart.java", "final class Cart extends Nowhere {}");

        assertThatThrownBy(() -> Overlay.of(List.of(folder.resolve("sources")), folder))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("Cart.java:1")
                .hasMessageContaining("Nowhere");
    }

    @Test
    void sources_may_use_jars_that_come_with_them_and_bring_resources() throws IOException {
        write("library/Price.java", "class Price {}");
        Path library =
                Overlay.of(List.of(folder.resolve("library")), folder).jars().get(0);
        write("sources/Cart.java", "final class Cart extends Price {}");
        write("sources/shop/names.txt", "tea");
        Path jars = Files.createDirectories(folder.resolve("jars"));
        Files.copy(library, jars.resolve("library.jar"));

        Overlay both = Overlay.of(List.of(jars, folder.resolve("sources")), folder);

        assertThat(both.classNames()).containsExactlyInAnyOrder("Cart.class", "Price.class");
        assertThat(ClassFiles.hasAny(both.jars(), List.of("shop/names.txt"))).isTrue();
    }

    @Test
    void an_archive_is_used_where_the_other_classes_are_only_in_folders_of_the_test() throws IOException {
        Path library = jar("library", "Library.class");
        Path test = jar("test", "Cart.class");
        Path former = jar("former", "Cart.class");

        Startup startup = new Startup(List.of(library), List.of(test), FLAGS).under(overlay(former));

        assertThat(startup).isEqualTo(new Startup(List.of(library), List.of(former, test), FLAGS));
    }

    @Test
    void other_classes_of_an_archived_jar_come_first_and_without_the_archive() throws IOException {
        Path application = jar("application", "Cart.class");
        Path test = jar("test", "CartIT.class");
        Path former = jar("former", "Cart.class");

        Startup startup = new Startup(List.of(application), List.of(test), FLAGS).under(overlay(former));

        assertThat(startup).isEqualTo(new Startup(List.of(), List.of(former, application, test), List.of()));
    }

    @Test
    void what_is_replaced_is_left_out_but_never_the_kit() throws IOException {
        String replaced = ClassFiles.nameOf(Tally.class);
        Path library = jar("library", replaced, "New.class");
        Path kit = jar("kit", replaced, ClassFiles.nameOf(Overlay.class));
        Path former = jar("former", replaced);

        Startup startup = new Startup(List.of(library), List.of(kit), FLAGS)
                .under(overlay(former).insteadOf(List.of(Tally.class)));

        assertThat(startup).isEqualTo(new Startup(List.of(), List.of(former, kit), List.of()));
    }

    private static Overlay overlay(Path jar) {
        return new Overlay(List.of(jar), List.of());
    }

    private Path jar(String name, String... files) throws IOException {
        for (String file : files) {
            write(name + "/" + file, name);
        }
        return FolderJar.of(folder.resolve(name), folder).orElseThrow();
    }

    private void write(String file, String content) throws IOException {
        Path path = folder.resolve(file);
        Files.createDirectories(path.getParent());
        Files.writeString(path, content);
    }
}
