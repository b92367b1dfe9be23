package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CodeHashTest {
    @TempDir
    Path directory;

    @Test
    void changes_with_a_class_in_any_directory_or_jar() throws IOException {
        assertThat(List.of(hash(classes("a"), jar("a")), hash(classes("b"), jar("a")), hash(classes("a"), jar("b"))))
                .doesNotHaveDuplicates();
    }

    @Test
    void does_not_depend_on_paths_their_order_or_other_files() throws IOException {
        Path withSettings = classes("a");
        Files.writeString(withSettings.resolve("application.conf"), "muster.port = 1");

        assertThat(hash(jar("a"), withSettings)).isEqualTo(hash(classes("a"), jar("a")));
    }

    @Test
    void follows_links_and_survives_a_cycle() throws IOException {
        assertThat(hash(linkTo(classes("a")), jar("a"))).isEqualTo(hash(classes("a"), jar("a")));
    }

    @Test
    void changes_with_a_library_without_a_manifest_inside_a_spring_boot_jar() throws IOException {
        String library = "BOOT-INF/lib/prices.jar";

        assertThat(hash(classes("a"), jar(library, "a"))).isNotEqualTo(hash(classes("a"), jar(library, "b")));
    }

    @Test
    void changes_with_the_jdk() {
        assertThat(CodeHash.of(List.of(), "17.0.1+12")).isNotEqualTo(CodeHash.of(List.of(), "17.0.2+8"));
    }

    private Path linkTo(Path classes) throws IOException {
        Path links = Files.createTempDirectory(directory, "links");
        Files.createSymbolicLink(links.resolve("app"), classes.resolve("app"));
        Files.createSymbolicLink(links.resolve("cycle"), links);
        return links;
    }

    private Path classes(String content) throws IOException {
        Path classes = Files.createTempDirectory(directory, "my classes");
        Files.writeString(Files.createDirectory(classes.resolve("app")).resolve("Rows.class"), content);
        return classes;
    }

    private Path jar(String content) throws IOException {
        return jar("org/other/Format.class", content);
    }

    private Path jar(String entry, String content) throws IOException {
        Path jar = Files.createTempFile(directory, "my library", ".jar");
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), new Manifest())) {
            out.putNextEntry(new JarEntry(entry));
            out.write(content.getBytes(StandardCharsets.UTF_8));
        }
        return jar;
    }

    private static String hash(Path first, Path second) throws IOException {
        URL[] classPath = {first.toUri().toURL(), second.toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(classPath, null)) {
            Object loaded =
                    Proxy.newProxyInstance(loader, new Class<?>[] {Runnable.class}, (self, method, arguments) -> null);
            return CodeHash.of(List.of(loaded.getClass()));
        }
    }
}
