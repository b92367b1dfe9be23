package dev.muster.build;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * Reads the reports of a build and prints the most expensive classes, the slowest tests, the tests that passed only on
 * a rerun, the skipped tests with their reasons, the tiers that did not run, and the output of the failed tests. Maven
 * runs it early in the build, and it prints when Maven exits, so the summary comes last in whatever order the modules
 * finish, and also after a failure.
 *
 * <p>With {@code --require-smoke-tests} it instead checks at once that no integration test was skipped, for whatever
 * reason.
 */
public final class TestSummary {
    private static final int SLOWEST_COUNT = 10;
    private static final int MODULE_DEPTH = 3;
    private static final int REASON_LINES = 3;
    private static final String NO_REASON = "no reason was given";
    private static final String REQUIRE_SMOKE_TESTS = "--require-smoke-tests";

    /** A system property, because each module runs this class in a class loader of its own. */
    private static final String IS_SCHEDULED = "muster.test-summary.scheduled";

    private final List<TestResult> results = new ArrayList<>();
    private final Map<String, ClassCost> costs = new TreeMap<>();
    private final List<FailureOutput> failures = new ArrayList<>();

    /**
     * The result of one test.
     *
     * @param suite the module and the class
     * @param name the method name with a leading dot, or empty if the result applies to the whole class
     * @param seconds the duration
     * @param flaky the failure message, if the test passed only on a rerun
     * @param skipped the reason, if the test was skipped or aborted
     */
    private record TestResult(
            String suite, String name, double seconds, Optional<String> flaky, Optional<String> skipped) {}

    private TestSummary() {}

    /**
     * Prints the summary when this JVM exits.
     *
     * @param arguments the checkout directory; the start time of the build in ISO 8601, so that older reports are
     *     ignored; and either the options of {@link TestSelection} or {@code --require-smoke-tests}
     * @throws IOException if a report cannot be read
     */
    public static void main(String[] arguments) throws IOException {
        Instant buildStart = arguments.length > 1 ? Instant.parse(arguments[1]) : Instant.EPOCH;
        Path root = Path.of(arguments.length > 0 ? arguments[0] : ".");
        if (!List.of(arguments).contains(REQUIRE_SMOKE_TESTS)) {
            printAtExit(root, buildStart, TestSelection.parse(arguments));
        } else if (!checkSmokeTests(root, buildStart, System.out)) {
            System.exit(1);
        }
    }

    private static void printAtExit(Path root, Instant buildStart, TestSelection selection) {
        if (System.setProperty(IS_SCHEDULED, "true") != null) {
            return;
        }
        // Maven closes this class loader and replaces System.out before it exits.
        var unused = List.of(TestSummary.class.getNestMembers(), ClassCost.class, FailureOutput.class);
        PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, Charset.defaultCharset());
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                print(root, buildStart, selection, out);
            } catch (IOException e) {
                out.println("Failed to summarize the tests: " + e.getMessage());
            }
        }));
    }

    /** Returns whether integration tests ran and none was skipped. Otherwise prints what is missing. */
    static boolean checkSmokeTests(Path root, Instant buildStart, PrintStream out) throws IOException {
        List<TestResult> tests = read(root, buildStart, directory -> directory.endsWith("failsafe-reports")).results;
        Map<String, String> skipped = new TreeMap<>();
        tests.forEach(test -> test.skipped().ifPresent(reason -> skipped.put(test.suite() + test.name(), reason)));
        if (tests.isEmpty()) {
            out.println("This run is not green, because no smoke test ran.");
        }
        printSection(out, "This run is not green, because these smoke tests never completed:", skipped);
        return !tests.isEmpty() && skipped.isEmpty();
    }

    /** Prints the summary of the reports under {@code root} that were written since the build started. */
    static void print(Path root, Instant buildStart, TestSelection selection, PrintStream out) throws IOException {
        TestSummary summary = read(root, buildStart, directory -> true);
        if (!summary.results.isEmpty()) {
            summary.print(out);
            selection.describeOmissions().forEach(out::println);
        }
        for (FailureOutput failure : summary.failures) {
            failure.print(out);
        }
    }

    private static TestSummary read(Path root, Instant buildStart, Predicate<Path> isIncluded) throws IOException {
        TestSummary summary = new TestSummary();
        for (Path directory :
                findReportDirectories(root).stream().filter(isIncluded).toList()) {
            String module =
                    root.relativize(directory.resolve("../..").normalize()).toString();
            List<Path> reports = listReportsSince(directory, buildStart);
            for (Path report : reports) {
                String name = report.getFileName().toString();
                if (directory.endsWith(ClassCost.DIRECTORY)) {
                    summary.costs.put(suiteName(module, name), ClassCost.read(report));
                } else if (name.startsWith("TEST-") && name.endsWith(".xml")) {
                    summary.readReport(module, report);
                } else if (name.endsWith(FailureOutput.FILE_SUFFIX)) {
                    String type = name.replaceFirst("[$-].*", "");
                    if (!reports.contains(directory.resolve("TEST-" + type + ".xml"))) {
                        summary.failures.add(
                                new FailureOutput(suiteName(module, type) + ", which did not finish", "", report));
                    }
                }
            }
        }
        return summary;
    }

    private static List<Path> findReportDirectories(Path root) throws IOException {
        try (Stream<Path> paths = Files.find(root, MODULE_DEPTH + 1, (path, attributes) -> isReportDirectory(path))) {
            return paths.sorted().toList();
        }
    }

    private static boolean isReportDirectory(Path path) {
        return path.endsWith("target/surefire-reports")
                || path.endsWith("target/failsafe-reports")
                || path.endsWith(ClassCost.DIRECTORY);
    }

    private static List<Path> listReportsSince(Path directory, Instant buildStart) throws IOException {
        List<Path> reports = new ArrayList<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.sorted().toList()) {
                if (!Files.getLastModifiedTime(file).toInstant().isBefore(buildStart)) {
                    reports.add(file);
                }
            }
        }
        return reports;
    }

    private void readReport(String module, Path report) throws IOException {
        XMLInputFactory factory = XMLInputFactory.newFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        try (InputStream input = Files.newInputStream(report)) {
            XMLStreamReader xml = factory.createXMLStreamReader(input);
            while (xml.hasNext()) {
                if (xml.next() == XMLStreamReader.START_ELEMENT
                        && xml.getLocalName().equals("testcase")) {
                    results.add(parseTestCase(module, report, xml));
                }
            }
        } catch (XMLStreamException broken) {
            throw new IOException(report + " is not a valid test report", broken);
        }
    }

    /** Parses a {@code testcase} element up to its end tag, and records its output if it has failed. */
    private TestResult parseTestCase(String module, Path report, XMLStreamReader xml) throws XMLStreamException {
        String type = attribute(xml, "classname");
        String method = attribute(xml, "name");
        String suite = suiteName(module, type);
        double seconds = Double.parseDouble("0" + attribute(xml, "time").replace(",", ""));
        Optional<String> flaky = Optional.empty();
        Optional<String> skipped = Optional.empty();
        boolean hasFailed = false;
        StringBuilder output = new StringBuilder();
        while (xml.next() != XMLStreamReader.END_ELEMENT || !xml.getLocalName().equals("testcase")) {
            if (xml.isStartElement()) {
                String element = xml.getLocalName();
                if (element.startsWith("flaky")) {
                    flaky = Optional.of(parseReason(xml));
                } else if (element.equals("skipped")) {
                    skipped = Optional.of(parseReason(xml));
                } else if (element.equals("failure") || element.equals("error")) {
                    hasFailed = true;
                } else if (hasFailed && element.startsWith("system-")) {
                    output.append(xml.getElementText());
                }
            }
        }
        String name = method.isEmpty() ? "" : "." + method;
        if (hasFailed) {
            String file =
                    report.getFileName().toString().replaceFirst("TEST-(.*)\\.xml", "$1") + FailureOutput.FILE_SUFFIX;
            failures.add(new FailureOutput(suite + name, output.toString(), report.resolveSibling(file)));
        }
        return new TestResult(suite, name, seconds, flaky, skipped);
    }

    /**
     * Returns the first lines of the exception message, which is either an attribute or precedes the stack trace.
     * Consumes the element up to its end tag.
     */
    private static String parseReason(XMLStreamReader xml) throws XMLStreamException {
        String element = xml.getLocalName();
        String type = attribute(xml, "type");
        String message = attribute(xml, "message");
        StringBuilder text = new StringBuilder();
        while (xml.next() != XMLStreamReader.END_ELEMENT || !xml.getLocalName().equals(element)) {
            if (xml.isCharacters()) {
                text.append(xml.getText());
            }
        }
        String reason = (message.isBlank() ? text.toString() : message)
                .lines()
                .map(line -> line.replace(type + ":", "")
                        .replace("Assumption failed:", "")
                        .strip())
                .filter(line -> !line.isEmpty())
                .takeWhile(line -> !line.startsWith("at "))
                .limit(REASON_LINES)
                .collect(Collectors.joining(" "));
        return reason.isEmpty() ? NO_REASON : reason;
    }

    private static String suiteName(String module, String className) {
        return module + "  " + className.substring(className.lastIndexOf('.') + 1);
    }

    private static String attribute(XMLStreamReader xml, String name) {
        return Optional.ofNullable(xml.getAttributeValue(null, name)).orElse("");
    }

    private void print(PrintStream out) {
        printCosts(out);
        out.println("The slowest tests:");
        results.stream()
                .sorted(Comparator.comparingDouble(TestResult::seconds).reversed())
                .limit(SLOWEST_COUNT)
                .forEach(test ->
                        out.printf(Locale.ROOT, "  %6.1f s  %s%s%n", test.seconds(), test.suite(), test.name()));
        Map<String, String> flaky = new TreeMap<>();
        Map<String, SortedSet<String>> skippedSuites = new TreeMap<>();
        for (TestResult test : results) {
            test.flaky().ifPresent(reason -> flaky.put(test.suite() + test.name(), reason));
            test.skipped()
                    .ifPresent(reason -> skippedSuites
                            .computeIfAbsent(reason, key -> new TreeSet<>())
                            .add(test.suite()));
        }
        printSection(out, "Flaky: these tests failed and then passed on a rerun. Fix them:", flaky);
        skippedSuites.forEach((reason, suites) -> {
            out.println("Skipped, fully or in part: " + reason);
            suites.forEach(suite -> out.println("  " + suite));
        });
        long skipped =
                results.stream().filter(test -> test.skipped().isPresent()).count();
        out.println("Tests run: " + (results.size() - skipped) + ", skipped: " + skipped + ".");
    }

    private void printCosts(PrintStream out) {
        if (costs.isEmpty()) {
            return;
        }
        out.println("The classes that need the most CPU time, with their actor systems and child JVMs:");
        costs.entrySet().stream()
                .sorted(Comparator.comparingLong(entry -> -entry.getValue().cpuMillis()))
                .limit(SLOWEST_COUNT)
                .forEach(entry -> out.printf(
                        Locale.ROOT,
                        "  %6.1f s  %3d systems  %2d JVMs  %s%n",
                        entry.getValue().cpuMillis() / 1000.0,
                        entry.getValue().actorSystems(),
                        entry.getValue().childJvms(),
                        entry.getKey()));
    }

    private static void printSection(PrintStream out, String title, Map<String, String> reasons) {
        if (!reasons.isEmpty()) {
            out.println(title);
            reasons.forEach((tests, reason) -> out.println("  " + tests + ": " + reason));
        }
    }
}
