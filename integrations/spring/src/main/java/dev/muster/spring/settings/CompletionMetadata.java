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

/** Writes what editors complete {@code application.yml} from. The build runs it, so that the settings are described in one place. */
final class CompletionMetadata {
    private static final Map<String, Object> PAGES = Map.of(
            "name",
            "management.muster.pages.enabled",
            "type",
            Kind.SWITCH.javaType(),
            "description",
            "Whether the management port serves the console, the admin API and /metrics of the node."
                    + " By default it does if it is not the port of the application.");

    private static final Map<String, Object> PROBLEM_DETAILS = Map.of(
            "name",
            "spring.muster.problem-details.enabled",
            "type",
            Kind.SWITCH.javaType(),
            "defaultValue",
            true,
            "description",
            "Whether Muster failures that the application does not handle become RFC 9457 problem responses.");

    private static final Map<String, List<String>> CHOICES = new TreeMap<>(Map.of(
            "muster.profile", List.of("local", "lan"),
            "muster.store", List.of("sqlite", "cassandra"),
            "muster.discovery.method", List.of("seeds", "dns", "file")));

    private CompletionMetadata() {}

    /** Takes the path of the file. */
    public static void main(String[] arguments) throws IOException {
        Config defaults = Defaults.read();
        List<Map<String, Object>> properties = new ArrayList<>(List.of(PAGES, PROBLEM_DETAILS));
        Defaults.below("muster", defaults)
                .forEach((key, value) -> properties.add(Map.of(
                        "name", key,
                        "type", Kind.of(value).javaType(),
                        "defaultValue", asInBoot(value),
                        "description", description(defaults, key))));
        List<Map<String, Object>> hints = new ArrayList<>();
        CHOICES.forEach((key, choices) -> hints.add(Map.of(
                "name",
                key,
                "values",
                choices.stream().map(choice -> Map.of("value", choice)).toList())));
        Files.writeString(
                Path.of(arguments[0]),
                ConfigValueFactory.fromMap(Map.of("properties", properties, "hints", hints))
                        .render(ConfigRenderOptions.concise().setFormatted(true)));
    }

    private static Object asInBoot(ConfigValue value) {
        return switch (Kind.of(value)) {
            case SWITCH -> value.atKey("value").getBoolean("value");
            case DURATION, SIZE -> Kind.written(value).replace(" ", "").replace("iB", "B");
            case LIST, WHOLE_NUMBER, FRACTION, TEXT -> value.unwrapped();
        };
    }

    /** The comment of a key, or of the lines just above it, or else of its block. The profiles lan and wan are described at local. */
    private static String description(Config defaults, String key) {
        int dot = key.lastIndexOf('.');
        if (dot < 0) {
            return "";
        }
        String described = key.replaceFirst("\\.(lan|wan)\\.", ".local.");
        if (!described.equals(key) && defaults.hasPath(described)) {
            return description(defaults, described);
        }
        String block = key.substring(0, dot);
        String comment = comment(defaults.getValue(key), defaults.getObject(block));
        return comment.isEmpty() ? description(defaults, block) : comment;
    }

    private static String comment(ConfigValue value, ConfigObject block) {
        if (!value.origin().comments().isEmpty()) {
            return value.origin().comments().stream().map(String::strip).collect(Collectors.joining(" "));
        }
        return block.keySet().stream()
                .map(block::get)
                .filter(other ->
                        Objects.equals(other.origin().url(), value.origin().url())
                                && other.origin().lineNumber() == value.origin().lineNumber() - 1)
                .findFirst()
                .map(above -> comment(above, block))
                .orElse("");
    }
}
