package dev.muster.spring.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Generates the Spring configuration metadata that IDEs use to complete {@code application.yml}. The build runs it, so
 * that {@code reference.conf} remains the only place where settings are described.
 */
final class CompletionMetadata {
    private static final Map<String, Object> PAGES_PROPERTY = Map.of(
            "name",
            "management.muster.pages.enabled",
            "type",
            PropertyType.BOOLEAN_FLAG.javaType(),
            "description",
            "Whether the management port serves the node's console, admin API and /metrics. Enabled "
                    + "by default if the management port differs from the application's port.");

    private static final Map<String, Object> PROBLEM_DETAILS_PROPERTY = Map.of(
            "name",
            "spring.muster.problem-details.enabled",
            "type",
            PropertyType.BOOLEAN_FLAG.javaType(),
            "defaultValue",
            true,
            "description",
            "Whether Muster failures that the application does not handle become RFC 9457 problem responses.");

    private static final Map<String, Object> TOPICS_PROPERTY = Map.of(
            "name",
            "spring.muster.topics.enabled",
            "type",
            PropertyType.BOOLEAN_FLAG.javaType(),
            "defaultValue",
            false,
            "description",
            "Whether the node hosts topics and can use them.");
    private static final Map<String, Object> READINESS_PROPERTY = Map.of(
            "name",
            "spring.muster.readiness.exclude",
            "type",
            "java.util.List<java.lang.String>",
            "description",
            "The node's readiness checks that do not affect the application's readiness.");
    private static final Map<String, Object> EXIT_PROPERTY = Map.of(
            "name",
            "spring.muster.exit-when-stopped",
            "type",
            PropertyType.BOOLEAN_FLAG.javaType(),
            "description",
            "Whether the process exits with code 4 when its node stops. By default it does, unless the application has stopped the node.");
    private static final Map<String, Object> KEEP_ALIVE_PROPERTY = Map.of(
            "name",
            "spring.muster.sse.keep-alive",
            "type",
            PropertyType.DURATION.javaType(),
            "defaultValue",
            "15s",
            "description",
            "The time between keep-alive comments in a stream of server-sent events.");
    private static final Map<String, Object> STALL_TIMEOUT_PROPERTY = Map.of(
            "name",
            "spring.muster.sse.stall-timeout",
            "type",
            PropertyType.DURATION.javaType(),
            "defaultValue",
            "2m",
            "description",
            "How long a client may accept no data before its stream of server-sent events is ended.");
    private static final Map<String, Object> API_PREFIX_PROPERTY = Map.of(
            "name",
            "spring.muster.api.path-prefix",
            "type",
            PropertyType.TEXT.javaType(),
            "defaultValue",
            "",
            "description",
            "The path, such as /api, under which the application's web server serves the node's HTTP API.");

    private static final Map<String, List<String>> VALUE_HINTS = new TreeMap<>(Map.of(
            "muster.profile", List.of("local", "lan", "wan"),
            "muster.store", List.of("sqlite", "postgresql", "cassandra"),
            "muster.discovery.method", List.of("seeds", "dns", "file", "store")));

    private CompletionMetadata() {}

    /** Writes the metadata to the file named by the first argument. */
    public static void main(String[] arguments) throws IOException {
        Config defaults = ReferenceDefaults.load();
        List<Map<String, Object>> properties = new ArrayList<>(List.of(
                PAGES_PROPERTY,
                PROBLEM_DETAILS_PROPERTY,
                TOPICS_PROPERTY,
                READINESS_PROPERTY,
                EXIT_PROPERTY,
                KEEP_ALIVE_PROPERTY,
                STALL_TIMEOUT_PROPERTY,
                API_PREFIX_PROPERTY));
        ReferenceDefaults.settingsUnder("muster", defaults)
                .forEach((key, value) -> properties.add(Map.of(
                        "name", key,
                        "type", PropertyType.of(value).javaType(),
                        "defaultValue", toBootValue(value),
                        "description", findDescription(defaults, key))));
        List<Map<String, Object>> hints = new ArrayList<>();
        VALUE_HINTS.forEach((key, choices) -> hints.add(Map.of(
                "name",
                key,
                "values",
                choices.stream().map(choice -> Map.of("value", choice)).toList())));
        Files.writeString(
                Path.of(arguments[0]),
                ConfigValueFactory.fromMap(Map.of("properties", properties, "hints", hints))
                        .render(ConfigRenderOptions.concise().setFormatted(true)));
    }

    private static Object toBootValue(ConfigValue value) {
        return switch (PropertyType.of(value)) {
            case BOOLEAN_FLAG -> value.atKey("value").getBoolean("value");
            case DURATION, SIZE ->
                PropertyType.sourceText(value).replace(" ", "").replace("iB", "B");
            case LIST, INTEGER, DECIMAL, SIZE_OR_AUTO, TEXT -> value.unwrapped();
        };
    }

    /**
     * Returns the {@code reference.conf} comment of a key, falling back to that of the adjacent keys above it and then
     * to that of its enclosing block. Keys of the lan and wan profiles use the comments of the local profile.
     */
    private static String findDescription(Config defaults, String key) {
        int dot = key.lastIndexOf('.');
        if (dot < 0) {
            return "";
        }
        String localProfileKey = key.replaceFirst("\\.(lan|wan)\\.", ".local.");
        if (!localProfileKey.equals(key) && defaults.hasPath(localProfileKey)) {
            return findDescription(defaults, localProfileKey);
        }
        String block = key.substring(0, dot);
        String comment = findComment(defaults.getValue(key), defaults.getObject(block));
        return comment.isEmpty() ? findDescription(defaults, block) : comment;
    }

    private static String findComment(ConfigValue value, ConfigObject block) {
        if (!value.origin().comments().isEmpty()) {
            return value.origin().comments().stream().map(String::strip).collect(Collectors.joining(" "));
        }
        return block.keySet().stream()
                .map(block::get)
                .filter(sibling -> Objects.equals(
                                sibling.origin().url(), value.origin().url())
                        && sibling.origin().lineNumber() == value.origin().lineNumber() - 1)
                .findFirst()
                .map(previousLine -> findComment(previousLine, block))
                .orElse("");
    }
}
