package dev.muster.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the API check on two compiled releases of a small library. */
@Tag("extended")
class ApiFileTest {
    private static final String RECORD = "record R(int a, int b) {}";
    private static final String SUBTYPES = " record A() implements S {} record B() implements S {}";
    private static final String SEALED = "sealed interface S permits A, B {}" + SUBTYPES;
    private static final String SHAPE_CHANGED = "components or permitted classes";

    @TempDir
    Path directory;

    /** Each release keeps the constructor and the accessors, so only a record pattern would notice the change. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "record R(int a, int b, int added) { public R(int a, int b) { this(a, b, 0); } }",
                "record R(int a) { public R(int a, int b) { this(a); } public int b() { return 0; } }",
                "record R(int b, int a) {}",
                "record R(int a, int renamed) { public int b() { return renamed; } }"
            })
    void refuses_a_change_of_components_that_keeps_every_signature(String changed) throws Exception {
        assertRefused(RECORD, changed, SHAPE_CHANGED);
    }

    @Test
    void refuses_another_type_of_a_component() throws Exception {
        assertRefused("record R(Class<String> a) {}", "record R(Class<Long> a) {}", SHAPE_CHANGED);
    }

    @Test
    void refuses_the_first_component_of_an_empty_record() throws Exception {
        assertRefused("record R() {}", "record R(int a) { public R() { this(0); } }", SHAPE_CHANGED);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "sealed interface S {} record Added() implements S {}" + SUBTYPES,
                "sealed interface S {} class Outer { private record Hidden() implements S {} }" + SUBTYPES,
                "sealed interface S {} record A() implements S {} record B() {}"
            })
    void refuses_a_change_of_permitted_classes(String changed) throws Exception {
        assertRefused(SEALED, changed, SHAPE_CHANGED);
    }

    @Test
    void refuses_to_seal_a_type() throws Exception {
        assertRefused("interface S {}" + SUBTYPES, SEALED, SHAPE_CHANGED);
    }

    @Test
    void refuses_to_unseal_a_type() throws Exception {
        assertRefused(SEALED, "interface S {}" + SUBTYPES, "Library$S: permits");
    }

    @Test
    void refuses_to_remove_a_method() throws Exception {
        assertRefused("interface I { void run(); }", "interface I {}", "void run()");
    }

    @Test
    void ignores_the_order_of_permitted_classes() throws Exception {
        ApiFile file = release(SEALED);

        SortedSet<String> present = compile("sealed interface S permits B, A {}" + SUBTYPES);

        assertThatCode(() -> file.check(present)).doesNotThrowAnyException();
    }

    @Test
    void ignores_the_bodies_of_enum_constants() throws Exception {
        ApiFile file = release("enum E { A {}, B }");

        SortedSet<String> present = compile("enum E { A {}, B {} }");

        assertThatCode(() -> file.check(present)).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @ValueSource(strings = {RECORD + SEALED, "record R(int a, int b) { public void added() {} }"})
    void accepts_new_types_and_methods_only_after_an_update(String extended) throws Exception {
        ApiFile file = release(RECORD);
        SortedSet<String> present = compile(extended);
        assertThatThrownBy(() -> file.check(present)).hasMessageContaining("-Pupdate-api");

        file.update(present);

        assertThatCode(() -> file.check(present)).doesNotThrowAnyException();
    }

    private void assertRefused(String released, String changed, String message) throws Exception {
        ApiFile file = release(released);
        String promised = Files.readString(file.path());

        SortedSet<String> present = compile(changed);

        assertThatThrownBy(() -> file.check(present)).hasMessageContaining(message);
        assertThatThrownBy(() -> file.update(present)).hasMessageContaining(message);
        assertThat(file.path()).hasContent(promised);
    }

    private ApiFile release(String types) throws IOException, ClassNotFoundException {
        return new ApiFile(Files.write(directory.resolve("api.txt"), compile(types)));
    }

    /** Returns the API of the given declarations, which are public because an interface encloses them. */
    private SortedSet<String> compile(String types) throws IOException, ClassNotFoundException {
        Path classes = Files.createTempDirectory(directory, "release");
        Path source = Files.writeString(
                classes.resolve("Library.java"),
                "package dev.muster.library; public interface Library {" + types + "}");
        String[] arguments = {"-proc:none", "-cp", classes.toString(), "-d", classes.toString(), source.toString()};
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments))
                .as(types)
                .isZero();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()})) {
            return PublicApi.ofTypes(
                    List.of(loader.loadClass("dev.muster.library.Library").getClasses()));
        }
    }
}
