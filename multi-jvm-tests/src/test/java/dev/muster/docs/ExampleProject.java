package dev.muster.docs;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Complete Java source files from the manual, compiled against the class path of the tests without running Maven. */
final class ExampleProject {
    static final String CLASS_PATH =
            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    private static final Pattern PACKAGE = Pattern.compile("(?m)^package ([\\w.]+);");
    private static final Pattern TOP_LEVEL_CLASS = Pattern.compile("(?m)^(?:public )?(?:final )?class (\\w+)");

    private final Path classes;
    private final List<String> classNames;

    private ExampleProject(Path classes, List<String> classNames) {
        this.classes = classes;
        this.classNames = classNames;
    }

    /** Compiles the sources in {@code directory}. A source replaces an earlier one that declares the same class. */
    static ExampleProject compile(Path directory, List<String> sources) throws IOException {
        Map<String, Path> files = new TreeMap<>();
        for (String source : sources) {
            String className = classNameOf(source);
            Path file = directory.resolve("src").resolve(className.replace('.', '/') + ".java");
            Files.createDirectories(file.getParent());
            files.put(className, Files.writeString(file, source));
        }

        Path classes = Files.createDirectories(directory.resolve("target/classes"));
        List<String> options = List.of("-proc:none", "-classpath", CLASS_PATH, "-d", classes.toString());
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        StringWriter messages = new StringWriter();
        try (StandardJavaFileManager manager = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            boolean isCompiled = compiler.getTask(
                            messages, manager, null, options, null, manager.getJavaFileObjectsFromPaths(files.values()))
                    .call();
            assertThat(isCompiled)
                    .withFailMessage("The examples do not compile:%n%s", messages)
                    .isTrue();
        }
        return new ExampleProject(classes, List.copyOf(files.keySet()));
    }

    /** Runs the classes named {@code *Test}, fails if one of their tests does, and returns how many passed. */
    long runTests() throws IOException, ClassNotFoundException {
        URL[] urls = {classes.toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(urls, getClass().getClassLoader())) {
            LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
            for (String className : classNames) {
                if (className.endsWith("Test")) {
                    request.selectors(DiscoverySelectors.selectClass(loader.loadClass(className)));
                }
            }
            // The listeners and filters of Muster's own build are not part of the reader's project.
            LauncherConfig plainJunit = LauncherConfig.builder()
                    .enableLauncherSessionListenerAutoRegistration(false)
                    .enableTestExecutionListenerAutoRegistration(false)
                    .enablePostDiscoveryFilterAutoRegistration(false)
                    .build();
            SummaryGeneratingListener listener = new SummaryGeneratingListener();
            LauncherFactory.create(plainJunit).execute(request.build(), listener);

            TestExecutionSummary summary = listener.getSummary();
            assertThat(summary.getFailures())
                    .extracting(failure -> failure.getTestIdentifier().getDisplayName() + ": " + failure.getException())
                    .as("failed tests")
                    .isEmpty();
            return summary.getTestsSucceededCount();
        }
    }

    /** Writes a runnable jar, whose manifest refers to the compiled classes and their libraries. */
    void packageJar(Path jar, String mainClass) throws IOException {
        List<Path> entries = new ArrayList<>(List.of(classes));
        Stream.of(CLASS_PATH.split(File.pathSeparator)).map(Path::of).forEach(entries::add);
        Manifest manifest = new Manifest();
        Attributes attributes = manifest.getMainAttributes();
        attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        attributes.put(Attributes.Name.MAIN_CLASS, mainClass);
        attributes.put(
                Attributes.Name.CLASS_PATH,
                entries.stream().map(entry -> entry.toUri().toString()).collect(joining(" ")));
        Files.createDirectories(jar.getParent());
        new JarOutputStream(Files.newOutputStream(jar), manifest).close();
    }

    private static String classNameOf(String source) {
        String simpleName = firstGroup(TOP_LEVEL_CLASS, source)
                .orElseThrow(() -> new AssertionError("This example is not a complete class:\n" + source));
        return firstGroup(PACKAGE, source).map(name -> name + ".").orElse("") + simpleName;
    }

    private static Optional<String> firstGroup(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).findFirst();
    }
}
