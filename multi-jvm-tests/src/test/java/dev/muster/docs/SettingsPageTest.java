package dev.muster.docs;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toCollection;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks {@code docs/reference/settings.md} against the {@code reference.conf} files and the main source code.
 *
 * <p>A table of settings has the first header "Setting". It either has a column "Default", or its keys contain a
 * placeholder in capitals and it has one column of defaults for each value of the placeholder, headed by that value.
 */
@Tag("extended")
class SettingsPageTest {
    private static final MarkdownPage PAGE = MarkdownPage.read(Path.of("docs/reference/settings.md"));

    /** The modules whose code reads settings. */
    private static final List<String> NODE_MODULES = List.of(
            "membership",
            "entity-api",
            "entities",
            "workflows",
            "sharding",
            "crdt",
            "persistence",
            "runtime",
            "integrations/spring");

    private static final String NODE_CODE = mainCodeOf(NODE_MODULES);
    private static final String TOOL_CODE =
            mainCodeOf(List.of("tools/ctl", "multi-jvm-tests", "test-support/cassandra-server"));

    /** Keys that a node writes for its own use, in its settings or a request context, and that a user cannot set. */
    private static final Set<String> INTERNAL_KEYS = Set.of(
            "muster.incidental",
            "muster.protocol-hash",
            "muster.protocol-lines",
            "muster.journal-identity",
            "muster.sharding.entity-dispatcher");

    /** Keys that Pekko or the Cassandra driver reads, so that they need not occur in Muster's code. */
    private static final Pattern READ_BY_LIBRARIES = Pattern.compile(
            "datastax-java-driver\\..*|.*dispatcher\\..*|muster\\.persistence\\.\\w+\\.(journal|snapshot|state)\\..*");

    private record Setting(String key, String defaultValue) {
        @Override
        public String toString() {
            return key + " = " + defaultValue;
        }
    }

    @Test
    void lists_exactly_the_settings_and_defaults_of_the_reference_files() {
        List<Setting> documented = documentedSettings();
        List<Setting> defined = definedSettings();

        assertThat(documented).doesNotHaveDuplicates();
        assertThat(defined)
                .filteredOn(setting -> !documented.contains(setting))
                .as("settings of reference.conf that the page lacks, or lists with another default")
                .isEmpty();
        assertThat(documented)
                .filteredOn(setting -> !defined.contains(setting))
                .as("settings of the page that no reference.conf defines")
                .isEmpty();
    }

    @Test
    void lists_every_key_that_the_code_names() {
        Set<String> documented = documentedKeys();

        Set<String> named = find("\"(muster\\.[a-z.-]*[a-z])\\.?\"", NODE_CODE);

        assertThat(named).contains("muster.port");
        assertThat(named)
                .filteredOn(key -> !INTERNAL_KEYS.contains(key) && !isKeyOrSection(key, documented))
                .as("keys in the code that the page lacks")
                .isEmpty();
    }

    @Test
    void the_code_reads_every_listed_setting() {
        // The code reads most keys relative to their section, so only the last segment is certain to be in a literal.
        Set<String> lastSegments = find("[\".]([a-z-]+)(?=\")", NODE_CODE + TOOL_CODE);

        assertThat(documentedKeys())
                .filteredOn(key -> !READ_BY_LIBRARIES.matcher(key).matches())
                .filteredOn(key -> !lastSegments.contains(key.substring(key.lastIndexOf('.') + 1)))
                .as("settings of the page that no code reads")
                .isEmpty();
    }

    @Test
    void the_prose_mentions_only_settings_that_exist() {
        Set<String> documented = documentedKeys();

        Set<String> mentioned = find("`(muster\\.[a-z.-]+)[` ]", PAGE.prose());

        assertThat(mentioned)
                .filteredOn(key -> !isKeyOrSection(key, documented))
                .isEmpty();
    }

    @Test
    void lists_exactly_the_other_environment_variables_of_the_code() {
        Set<String> inCode = find("\"(MUSTER(?:CTL)?_[A-Z_]+)\"", NODE_CODE + TOOL_CODE);
        documentedKeys()
                .forEach(key -> inCode.remove(key.replaceAll("[.-]", "_").toUpperCase(Locale.ROOT)));

        assertThat(firstColumnOf("Variable")).containsExactlyInAnyOrderElementsOf(inCode);
    }

    @Test
    void lists_every_spring_property_of_the_starter() {
        Set<String> inCode = find("\"((?:spring|management)\\.muster\\.[a-z.-]+)\"", NODE_CODE);

        assertThat(firstColumnOf("Property")).containsAll(inCode);
    }

    @Test
    void the_code_reads_every_listed_property() {
        assertThat(firstColumnOf("Property"))
                .filteredOn(property -> !NODE_CODE.contains('"' + property + '"'))
                .isEmpty();
    }

    private static List<Setting> documentedSettings() {
        List<Setting> settings = new ArrayList<>();
        for (MarkdownPage.Table table : PAGE.tables("Setting")) {
            for (List<String> row : table.rows()) {
                String key = unquote(row.get(0));
                for (int column = 1; column < row.size(); column++) {
                    String header = table.header().get(column);
                    String cell = row.get(column);
                    if (header.equals("Default")) {
                        settings.add(parse(key, cell));
                    } else if (header.startsWith("`") && !cell.isEmpty()) {
                        settings.add(parse(key.replaceFirst("[A-Z]+", unquote(header)), cell));
                    }
                }
            }
        }
        return settings;
    }

    private static Set<String> documentedKeys() {
        return documentedSettings().stream().map(Setting::key).collect(toCollection(TreeSet::new));
    }

    private static Setting parse(String key, String cell) {
        Config parsed = ConfigFactory.parseString("value = " + unquote(cell));
        return new Setting(key, String.valueOf(parsed.getAnyRef("value")));
    }

    private static List<Setting> definedSettings() {
        return Checkout.files("", "reference.conf").stream()
                .filter(file -> file.endsWith("src/main/resources/reference.conf"))
                .map(file -> ConfigFactory.parseFile(file.toFile()).withoutPath("pekko"))
                .reduce(ConfigFactory.empty(), Config::withFallback)
                .resolve(ConfigResolveOptions.noSystem())
                .entrySet()
                .stream()
                .map(entry -> new Setting(
                        entry.getKey(), String.valueOf(entry.getValue().unwrapped())))
                .toList();
    }

    private static List<String> firstColumnOf(String header) {
        return PAGE.tables(header).stream()
                .flatMap(table -> table.rows().stream())
                .map(row -> unquote(row.get(0)))
                .toList();
    }

    private static boolean isKeyOrSection(String path, Collection<String> keys) {
        return keys.stream().anyMatch(key -> key.equals(path) || key.startsWith(path + "."));
    }

    private static String unquote(String cell) {
        return cell.replace("`", "");
    }

    private static Set<String> find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .collect(toCollection(TreeSet::new));
    }

    private static String mainCodeOf(List<String> modules) {
        Stream<Path> files = modules.stream().flatMap(module -> Checkout.files(module + "/src/main", ".java").stream());
        return files.map(Checkout::read).collect(joining("\n"));
    }
}
