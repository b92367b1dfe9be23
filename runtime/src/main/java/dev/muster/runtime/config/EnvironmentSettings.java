package dev.muster.runtime.config;

import static dev.muster.persistence.cassandra.DriverVariables.normalizeName;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.cassandra.DriverOptions;
import dev.muster.persistence.cassandra.DriverVariables;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Reads the settings of Muster and of the Cassandra driver from environment variables. Each such variable takes effect,
 * or is reported. A report never contains a value, which may be a password.
 *
 * <p>Spring Boot reads variables itself, in more spellings, and passes their values to the builder. The starter marks
 * those values with an origin that begins with {@value #ORIGIN}, so that they are not mistaken for settings that
 * override a variable.
 */
final class EnvironmentSettings {
    private static final String ORIGIN = "environment variable";
    private static final String PREFIX = "MUSTER_";
    private static final Pattern LIST_SEPARATOR = Pattern.compile("\\s*[,\\[\\]\"]\\s*");
    private static final Pattern INDEX = Pattern.compile("_[0-9]+_?$");

    /** Read by the launcher and by the development Cassandra, not by the node. */
    private static final Set<String> LAUNCHER_VARIABLES =
            Set.of("MUSTER_HOME", "MUSTER_OPTS", "MUSTER_CASSANDRA_JAVA_HOME");

    /** Kubernetes sets these variables in every pod if a service is named {@code muster} or {@code muster-*}. */
    private static final Pattern SERVICE_VARIABLE =
            Pattern.compile("MUSTER_(.+_)?(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_.+)?)");

    private static final Pattern SERVICE_ADDRESS = Pattern.compile("(tcp|udp|sctp)://.*");

    /** The settings whose wrong value is either visible at once or affects only the speed. */
    private static final Set<String> HARMLESS_KEYS = Set.of(
            "muster.port",
            "muster.bind-port",
            "muster.web-port",
            "muster.api.port",
            "muster.join-timeout",
            "muster.moves-at-once",
            "muster.weight",
            "muster.stacktrace");

    private final Map<String, String> environment;
    private final SortedMap<String, List<String>> namesByKey = new TreeMap<>();
    private final List<Risk> unusedVariables = new ArrayList<>();
    private Config values = ConfigFactory.empty();
    private boolean hasDriverVariables;

    /**
     * Reads the variables.
     *
     * @param keys all keys below {@code muster}
     * @param builderKeys those of them that the builder sets
     * @param otherSources the resolved settings of all other sources; only called if a variable has the driver's prefix
     * @throws IllegalArgumentException if a variable begins with {@code MUSTER_} and matches no setting
     */
    EnvironmentSettings(
            Map<String, String> environment, Set<String> keys, Set<String> builderKeys, Supplier<Config> otherSources) {
        this.environment = new TreeMap<>(environment);
        readMusterVariables(keys, builderKeys);
        if (DriverVariables.hasDriverVariables(environment)) {
            readDriverVariables(otherSources.get());
        }
    }

    Config values() {
        return values;
    }

    /**
     * Finds each variable that has no effect.
     *
     * @param merged the resolved settings of all sources
     * @param normalized the same, with their values parsed
     */
    void check(Config merged, Config normalized, Findings findings) {
        unusedVariables.forEach(findings::refuse);
        namesByKey.forEach((key, names) -> {
            ConfigValue winner = merged.hasPath(key) ? merged.getValue(key) : null;
            if (winner == null || !(isFromVariable(winner) || equalsVariables(winner, names))) {
                String text = "The environment variable " + String.join(", ", names) + " has no effect, because " + key
                        + " has another value in a source that takes precedence: the builder, a system property or a"
                        + " configuration file; remove one of the two";
                if (HARMLESS_KEYS.contains(key)) {
                    findings.warn(text);
                } else {
                    findings.refuse(new Risk(names.get(0), text));
                }
            } else if (haveConflictingValues(names)) {
                findings.refuse(Risk.unacceptable("The environment variables " + String.join(", ", names) + " all set "
                        + key + ", and only one spelling takes effect; remove the others"));
            }
        });
        if (hasDriverVariables && !normalized.getString("muster.store").equalsIgnoreCase("cassandra")) {
            findings.refuse(IneffectiveSettings.unusedStoreSettings(
                    "The environment variables for the Cassandra driver", normalized, "cassandra"));
        }
    }

    private void readMusterVariables(Set<String> keys, Set<String> builderKeys) {
        SortedMap<String, String> keysByName = new TreeMap<>();
        keys.forEach(key -> keysByName.put(SettingsReader.toVariableName(key), key));
        Map<String, String> builderKeysByLetters = new HashMap<>();
        builderKeys.forEach(key -> builderKeysByLetters.put(normalizeName(key), key));

        Map<String, String> otherVariables = new TreeMap<>();
        environment.forEach((name, value) -> {
            if (LAUNCHER_VARIABLES.contains(name) || isKubernetesServiceVariable(name, value)) {
                return;
            }
            String key = keysByName.get(name);
            String builderKey = builderKeysByLetters.get(normalizeName(withoutIndex(name)));
            if (key != null) {
                values = values.withValue(key, ConfigValueFactory.fromAnyRef(value, ORIGIN + " " + name));
                recordVariable(name, key);
            } else if (builderKey != null) {
                recordVariable(name, builderKey);
            } else if (name.startsWith(PREFIX)) {
                throw new IllegalArgumentException(
                        "the environment variable " + name + " matches no setting; did you mean "
                                + NameSuggester.closestMatch(name, keysByName.keySet()) + "?");
            } else {
                otherVariables.put(name, value);
            }
        });
        unusedVariables.addAll(IneffectiveSettings.findMisspelledVariables(otherVariables, keysByName.keySet()));
    }

    private void readDriverVariables(Config otherSources) {
        DriverVariables driver = DriverVariables.read(environment, otherSources);
        values = values.withFallback(driver.values());
        driver.keysByName().forEach(this::recordVariable);
        hasDriverVariables = !driver.keysByName().isEmpty();
        // The application may read such a variable itself, or refer to it in application.conf.
        List<String> known = DriverOptions.listAll(otherSources).keySet().stream()
                .map(SettingsReader::toVariableName)
                .toList();
        for (String name : driver.unknownNames()) {
            unusedVariables.add(new Risk(
                    name,
                    "The environment variable " + name + " matches no setting of the Cassandra driver; "
                            + (known.isEmpty()
                                    ? "the driver is not on the class path"
                                    : "if it is meant for the driver, write "
                                            + NameSuggester.closestMatch(name, known))));
        }
    }

    private void recordVariable(String name, String key) {
        namesByKey.computeIfAbsent(key, absent -> new ArrayList<>()).add(name);
    }

    private static boolean isFromVariable(ConfigValue value) {
        return value.origin().description().startsWith(ORIGIN);
    }

    /**
     * Returns whether the effective value equals that of the variables, as when {@code application.conf} refers to them
     * or spells the same value differently.
     */
    private boolean equalsVariables(ConfigValue value, List<String> names) {
        List<?> elements = value.unwrapped() instanceof List<?> list ? list : List.of(value.unwrapped());
        return toWords(elements)
                .equals(toWords(names.stream().map(environment::get).toList()));
    }

    private static List<String> toWords(List<?> values) {
        return values.stream()
                .flatMap(value -> LIST_SEPARATOR.splitAsStream(SettingParser.trimAndUnquote(value)))
                .filter(word -> !word.isEmpty())
                .map(word -> switch (word.toLowerCase(Locale.ROOT)) {
                    case "on", "yes" -> "true";
                    case "off", "no" -> "false";
                    default -> word;
                })
                .toList();
    }

    /** The elements of one list do not conflict with each other, and neither do two spellings with one value. */
    private boolean haveConflictingValues(List<String> names) {
        long spellings = names.stream()
                .map(name -> INDEX.matcher(name).replaceFirst("_0"))
                .distinct()
                .count();
        return spellings > 1 && names.stream().map(environment::get).distinct().count() > 1;
    }

    private static String withoutIndex(String name) {
        return INDEX.matcher(name).replaceFirst("");
    }

    private static boolean isKubernetesServiceVariable(String name, String value) {
        return SERVICE_VARIABLE.matcher(name).matches()
                || (SERVICE_ADDRESS.matcher(value).matches() && !name.endsWith("_PASSWORD"));
    }
}
