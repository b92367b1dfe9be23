package dev.muster.entityapi.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which changes of a release make its snapshots count as those of other code. */
class ApplyCodeTest {
    /** Each text in quotes marks a place that a test changes. */
    private static final String SOURCE = """
            import dev.muster.sharding.*;
            import java.util.*;
            import java.util.function.*;
            class Helper { static String text() { return "helper"; } }
            record Line(long cents) { String text() { return "part of the state"; } }
            record Basket(Map<String, List<Line>> lines) { static class Rules { String text = "nested in the state"; } }
            interface Described { default String text() { return "interface"; } }
            record Added(long cents) { String text() { return "event"; } }
            abstract class Base extends EventSourcedEntity<Cart, Basket, Added> {
                Base() { super(new Basket(Map.of())); }
                protected Basket apply(Basket basket, Added added) { Objects.hash("superclass"); return basket; }
            }
            class Cart extends Base implements Described {
                Supplier<String> lambda = () -> "lambda" + Helper.text();
                static class Outer {
                    Object anonymous = new Object() { String text = "anonymous"; };
                }
            }
            """;

    @TempDir
    private static Path folder;

    private static Path original;

    @BeforeAll
    static void compileOriginal() throws IOException {
        original = compile(SOURCE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lambda",
                "anonymous",
                "superclass",
                "interface",
                "part of the state",
                "nested in the state",
                "event"
            })
    void a_change_of_the_entity_its_state_or_its_events_changes_the_hash(String place) throws Exception {
        Path changed = compile(SOURCE.replace('"' + place + '"', "\"changed\""));

        assertThat(hashOf(changed)).isNotEqualTo(hashOf(original));
    }

    @Test
    void a_change_of_a_class_that_is_only_called_keeps_the_hash() throws Exception {
        Path changed = compile(SOURCE.replace("\"helper\"", "\"changed\""));

        assertThat(hashOf(changed)).isEqualTo(hashOf(original));
    }

    @Test
    void a_jar_has_the_hash_of_its_classes() throws Exception {
        Path jar = folder.resolve("cart.jar");
        try (OutputStream file = Files.newOutputStream(jar);
                JarOutputStream out = new JarOutputStream(file);
                Stream<Path> classes = Files.list(original)) {
            for (Path entry : classes.toList()) {
                out.putNextEntry(new JarEntry(entry.getFileName().toString()));
                Files.copy(entry, out);
            }
        }

        assertThat(hashOf(jar)).isEqualTo(hashOf(original));
    }

    @Test
    void classes_without_files_use_only_the_snapshots_of_their_own_process() throws Exception {
        ApplyCode hidden = codeWithoutFiles();

        assertThat(hidden.differsFrom(hashOf(original))).isTrue();
        assertThat(hidden.differsFrom(codeWithoutFiles().hash())).isFalse();
    }

    private static ApplyCode codeWithoutFiles() throws Exception {
        try (URLClassLoader loader = new URLClassLoader(urlsOf(original), ApplyCodeTest.class.getClassLoader()) {
            @Override
            public @Nullable URL getResource(String name) {
                return null;
            }
        }) {
            return codeOf(loader);
        }
    }

    private static long hashOf(Path classes) throws Exception {
        try (URLClassLoader loader = new URLClassLoader(urlsOf(classes), ApplyCodeTest.class.getClassLoader())) {
            return codeOf(loader).hash();
        }
    }

    private static ApplyCode codeOf(ClassLoader loader) throws ClassNotFoundException {
        return new TypeProtocol(loader.loadClass("Cart"), Set.of(), new UpcastRegistry())
                .snapshotSchema()
                .code();
    }

    private static URL[] urlsOf(Path classes) throws IOException {
        return new URL[] {classes.toUri().toURL()};
    }

    private static Path compile(String source) throws IOException {
        Path classes = Files.createTempDirectory(folder, "release");
        Path file = Files.writeString(classes.resolve("Cart.java"), source);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", file.toString()))
                .isZero();
        return classes;
    }
}
