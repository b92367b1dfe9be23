package dev.muster.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every Java block of the README and the manual compiles, or is an excerpt of a source file. {@code CONTRIBUTING.md}
 * describes how to write one.
 */
@Tag("extended")
class ManualExamplesTest {
    private static final String CONTEXTS = "multi-jvm-tests/src/test/resources/manual/";
    private static final String THIS_FILE = "multi-jvm-tests/src/test/java/dev/muster/docs/ManualExamplesTest.java";

    @Test
    void every_example_compiles_or_matches_its_source() throws IOException {
        List<PageExamples> pages = pages().map(page -> new PageExamples(
                        page,
                        page.replace(".md", "").replace('-', '_').replace('/', '.'),
                        MarkdownPage.read(Path.of(page)).codeBlocks(),
                        read(contextFileOf(page))))
                .toList();

        List<String> problems = problemsOf(pages);

        assertThat(pages).isNotEmpty();
        assertThat(problems)
                .withFailMessage("%d problems in examples:%n%s", problems.size(), String.join("\n", problems))
                .isEmpty();
    }

    @Test
    void every_context_file_belongs_to_a_page() {
        List<String> expected = Stream.concat(
                        Stream.of(CONTEXTS + "common.java"), pages().map(ManualExamplesTest::contextFileOf))
                .toList();

        assertThat(Checkout.files(CONTEXTS, "").stream().map(ManualExamplesTest::nameOf))
                .isSubsetOf(expected);
    }

    @Test
    void reports_errors_in_types_members_and_statements_at_their_lines() throws IOException {
        PageExamples page = page("class Context { Node node; }", """
                ```java
                record Seat(Row row) {}
                ```
                ```java
                node.entity(Counter.class, "a").await(new Counter.Get());
                static int size(Seat seat) {
                    return seat.size();
                }
                String total = node.entity(Counter.class, "a").await(new Counter.Get());
                ```
                <!-- in: Counter -->
                ```java
                on(Get.class, get -> reply(state()));
                on(Get.class, get -> reply("text"));
                ```
                ```java
                import java.util.List;

                record Incomplete(List<Node> nodes) {}
                ```
                """);

        assertThat(problemsOf(List.of(page)))
                .map(problem -> problem.split(": ", 2)[0])
                .containsExactlyInAnyOrder("page.md:2", "page.md:7", "page.md:9", "page.md:14", "page.md:19");
    }

    @Test
    void reports_an_excerpt_that_differs_from_its_source() {
        PageExamples page = page("", """
                <!-- from: %1$s -->
                ```java
                class ManualExamplesTest { // Comments and layout may differ.
                    // ...
                    @Test void every_context_file_belongs_to_a_page() {
                ```
                <!-- from: %1$s -->
                ```java
                class %2$s {
                ```
                """.formatted(THIS_FILE, "Absent"));

        assertThat(page.problems()).singleElement().asString().startsWith("page.md:9: ");
    }

    @Test
    void reports_an_import_of_an_internal_type() {
        PageExamples page = page("", """
                ```java
                import dev.muster.membership.retry.Backoff;
                ```
                """);

        assertThat(page.problems()).singleElement().asString().startsWith("page.md:2: ");
    }

    @Test
    void reports_a_library_import_that_only_the_context_has() {
        PageExamples page = page("import java.net.Socket;", "");

        assertThat(page.problems()).singleElement().asString().startsWith("context.java:1: ");
    }

    @Test
    void reports_a_module_declaration_that_requires_an_unknown_module() {
        PageExamples page = page("", """
                ```java
                module shop {
                    requires dev.muster.runtime;
                    requires dev.muster.absent;
                }
                ```
                """);

        assertThat(page.problems()).containsExactly("page.md:2: dev.muster.absent is not a module of Muster");
    }

    private static PageExamples page(String context, String text) {
        return new PageExamples(
                "page.md", "page", new MarkdownPage(text).codeBlocks(), new JavaText("context.java", 1, context));
    }

    private static Stream<String> pages() {
        return Stream.concat(
                        Stream.of("README.md"),
                        Checkout.files("docs", ".md").stream().map(ManualExamplesTest::nameOf))
                .filter(page -> !page.startsWith("docs/adr/"));
    }

    private static String nameOf(Path file) {
        return Checkout.ROOT.relativize(file).toString().replace('\\', '/');
    }

    private static String contextFileOf(String page) {
        return CONTEXTS + page.replace(".md", ".java");
    }

    private static JavaText read(String name) {
        Path file = Checkout.ROOT.resolve(name);
        return new JavaText(name, 1, Files.exists(file) ? Checkout.read(file) : "");
    }

    /** Checks all pages in one compiler task, which writes no class files. */
    private static List<String> problemsOf(List<PageExamples> pages) throws IOException {
        List<String> problems = new ArrayList<>();
        List<ExampleSource> sources = new ArrayList<>(
                new PageExamples("common", "common", List.of(), read(CONTEXTS + "common.java")).sources());
        for (PageExamples page : pages) {
            problems.addAll(page.problems());
            sources.addAll(page.sources());
        }

        List<String> options = List.of(
                "-proc:none", "-Xlint:deprecation", "-Xmaxerrs", "1000", "-classpath", ExampleProject.CLASS_PATH);
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            ((JavacTask) compiler.getTask(null, files, diagnostics, options, null, sources)).analyze();
        }
        for (Diagnostic<? extends JavaFileObject> diagnostic : diagnostics.getDiagnostics()) {
            if (diagnostic.getKind() == Diagnostic.Kind.ERROR
                    || diagnostic.getCode().contains("been.deprecated")) {
                String origin = diagnostic.getSource() instanceof ExampleSource source
                        ? source.originOf(diagnostic.getLineNumber())
                        : "javac";
                problems.add(origin + ": "
                        + diagnostic.getMessage(Locale.ROOT).replaceAll("Fragments(\\.Line\\d+)*", "Fragment"));
            }
        }
        return problems;
    }
}
