package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The settings of the Cassandra driver that environment variables provide. Only the letters and digits of a name count,
 * so {@code DATASTAX_JAVA_DRIVER_BASIC_CONTACT_POINTS} and Spring Boot's {@code DATASTAXJAVADRIVER_BASIC_CONTACTPOINTS}
 * are the same setting. A list is separated by commas, or has one variable per element, with names that end in
 * {@code _0}, {@code _1} and so on.
 *
 * @param values the settings, under their full keys
 * @param keysByName the key that each recognized variable sets
 * @param unknownNames the variables that have the driver's prefix but match no setting
 */
public record DriverVariables(Config values, SortedMap<String, String> keysByName, List<String> unknownNames) {
    private static final String PREFIX = normalizeName(DriverSettings.ROOT);
    private static final Pattern LIST_ELEMENT = Pattern.compile("(.+)_([0-9]{1,4})_?");

    /** Returns whether any variable has the driver's prefix. */
    public static boolean hasDriverVariables(Map<String, String> environment) {
        return environment.keySet().stream().anyMatch(DriverVariables::hasDriverPrefix);
    }

    /**
     * Maps environment variables to driver settings.
     *
     * @param config the resolved settings from all other sources, which may add execution profiles and options of the
     *     application's own classes
     */
    public static DriverVariables read(Map<String, String> environment, Config config) {
        SortedMap<String, DriverOptions.ValueType> options = DriverOptions.listAll(config);
        Map<String, String> keysByNormalizedName = new HashMap<>();
        options.keySet().forEach(key -> keysByNormalizedName.put(normalizeName(key), key));

        Config values = ConfigFactory.empty();
        SortedMap<String, String> keysByName = new TreeMap<>();
        List<String> unknownNames = new ArrayList<>();
        Map<String, SortedMap<Integer, String>> elementsByKey = new HashMap<>();
        for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
            String name = variable.getKey();
            Matcher element = LIST_ELEMENT.matcher(name);
            String key = keysByNormalizedName.get(normalizeName(name));
            String listKey = element.matches() ? keysByNormalizedName.get(normalizeName(element.group(1))) : null;
            Object value;
            if (key != null) {
                value = parseValue(variable.getValue(), key, options.get(key) == DriverOptions.ValueType.LIST);
            } else if (listKey != null && options.get(listKey) == DriverOptions.ValueType.LIST) {
                key = listKey;
                SortedMap<Integer, String> elements = elementsByKey.computeIfAbsent(key, absent -> new TreeMap<>());
                elements.put(
                        Integer.parseInt(element.group(2)), variable.getValue().strip());
                value = List.copyOf(elements.values());
            } else {
                if (hasDriverPrefix(name)) {
                    unknownNames.add(name);
                }
                continue;
            }
            keysByName.put(name, key);
            values = values.withValue(key, ConfigValueFactory.fromAnyRef(value, "environment variable " + name));
        }
        return new DriverVariables(values, keysByName, unknownNames);
    }

    private static Object parseValue(String text, String key, boolean isList) {
        if (isList) {
            return Arrays.stream(text.split(",", -1))
                    .map(String::strip)
                    .filter(element -> !element.isEmpty())
                    .toList();
        }
        // Spaces may be part of a password, but the line break at the end of a secret's file is not.
        return key.endsWith("password") ? text.replaceAll("[\\r\\n]+$", "") : text.strip();
    }

    private static boolean hasDriverPrefix(String name) {
        return normalizeName(name).startsWith(PREFIX);
    }

    /**
     * Returns the letters and digits of a key or a variable's name, in upper case. All spellings of one setting have
     * the same result.
     */
    public static String normalizeName(String name) {
        return name.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "");
    }
}
