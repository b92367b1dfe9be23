package dev.muster.runtime.config;

import com.typesafe.config.Config;
import dev.muster.membership.address.HostName;
import dev.muster.persistence.cassandra.DriverVariables;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.runtime.settings.NodeSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Finds settings that have no effect, or not the effect that they appear to have. Each finding is returned as a
 * warning, because the node can still start.
 */
public final class ConfigWarnings {
    /** Maps each Pekko setting that the node overrides to the Muster setting to use instead. */
    private static final SortedMap<String, String> MUSTER_KEY_BY_PEKKO_KEY = new TreeMap<>(Map.of(
            "pekko.remote.artery.canonical.hostname", "muster.host",
            "pekko.remote.artery.canonical.port", "muster.port",
            "pekko.remote.artery.bind.hostname", "muster.bind-host",
            "pekko.remote.artery.bind.port", "muster.bind-port",
            "pekko.remote.artery.transport", "muster.tls",
            "pekko.cluster.seed-nodes", "muster.seeds",
            "pekko.cluster.roles", "muster.roles",
            "pekko.cluster.downing-provider-class", "muster.downing.strategy",
            "pekko.persistence.journal.plugin", "muster.store",
            "pekko.persistence.snapshot-store.plugin", "muster.store"));

    /** System properties that are read by the launcher, the test kit and other tools, not by the node. */
    private static final Pattern TOOL_PROPERTIES =
            Pattern.compile("muster\\.((demo|test|testkit|bench|simulation)\\..*|cassandra\\.jars)");

    private ConfigWarnings() {}

    /**
     * Returns warnings about unused discovery settings, web names that can never match, and a wildcard as the
     * advertised host.
     */
    public static List<String> forSettings(NodeSettings settings) {
        List<String> warnings = new ArrayList<>();
        NodeSettings.Discovery discovery = settings.network().discovery();
        if (!discovery.dnsName().isBlank() && discovery.method() != NodeSettings.Discovery.Method.DNS) {
            warnings.add(unusedDiscoverySettingWarning("dns-name", discovery.dnsName(), "dns"));
        }
        if (!discovery.file().isBlank() && discovery.method() != NodeSettings.Discovery.Method.FILE) {
            warnings.add(unusedDiscoverySettingWarning("file", discovery.file(), "file"));
        }
        List<String> unmatched = settings.web().names().stream()
                .filter(name -> name.contains("*")
                        || (name.contains(":") && !HostName.of(name).isIpLiteral()))
                .toList();
        if (!unmatched.isEmpty()) {
            warnings.add("No request can match the entries " + unmatched
                    + " of muster.web-names; use complete host names, without a port and without *");
        }
        if (HostName.of(settings.network().address().host()).isWildcard()) {
            warnings.add(
                    "The setting muster.host is " + settings.network().address().host()
                            + ", a wildcard address that nodes on other machines cannot reach; set muster.host to this "
                            + "machine's name or address, and muster.bind-host to 0.0.0.0 to listen on all interfaces");
        }
        return warnings;
    }

    /** Returns a warning if the web port has a key but is off, as when the application's own server has the routes. */
    public static List<String> forUnusedWebTls(NodeSettings settings, Config merged) {
        return settings.web().port() >= 0
                        || merged.getString("muster.web-tls.key-store").isEmpty()
                ? List.of()
                : List.of(
                        "The settings under muster.web-tls have no effect, because muster.web-port is not set; set it,"
                                + " or configure TLS in the application's own server");
    }

    /**
     * Returns a warning if PostgreSQL is configured but not selected. It names keys only, because values may be secret.
     */
    public static List<String> forUnusedPostgresqlSettings(
            NodeSettings settings, Config merged, boolean hasDataSource) {
        if (settings.storage().store() == NodeSettings.Storage.Store.POSTGRESQL || StoreSelection.isImplied(merged)) {
            return List.of();
        }
        List<String> given = new ArrayList<>();
        for (String name : List.of("url", "user", "password")) {
            String key = PostgresqlSettings.ROOT + "." + name;
            if (merged.hasPath(key) && !merged.getString(key).isEmpty()) {
                given.add(key);
            }
        }
        if (hasDataSource) {
            given.add("the builder's DataSource");
        }
        return given.isEmpty()
                ? List.of()
                : List.of("The PostgreSQL settings " + given + " have no effect, because muster.store is "
                        + merged.getString("muster.store") + "; set it to postgresql");
    }

    /**
     * Returns a warning for each variable that differs from a {@code known} one only in case, separators or invisible
     * characters.
     */
    static List<String> forMisspelledVariables(Map<String, String> environment, Set<String> known) {
        Map<String, String> knownByLetters = new TreeMap<>();
        known.forEach(name -> knownByLetters.put(DriverVariables.normalizeName(name), name));
        List<String> warnings = new ArrayList<>();
        for (String name : environment.keySet()) {
            String intendedName = knownByLetters.get(DriverVariables.normalizeName(name));
            if (intendedName != null && !intendedName.equals(name)) {
                warnings.add("The environment variable " + SettingParser.trimAndUnquote(name)
                        + " has no effect: its name must be " + intendedName
                        + ", in upper case and without extra characters");
            }
        }
        return warnings;
    }

    /**
     * Returns a warning for each top-level configuration key that looks like a Muster setting but is not one, such as
     * {@code MUSTER_PORT}.
     */
    public static List<String> forMisspelledRootKeys(Set<String> rootKeys) {
        return rootKeys.stream()
                .filter(key -> !key.equals("muster")
                        && (key.equalsIgnoreCase("muster")
                                || key.toUpperCase(Locale.ROOT).startsWith("MUSTER_")))
                .sorted()
                .map(key -> "The setting " + SettingParser.trimAndUnquote(key)
                        + " has no effect in application.conf or as a system property: keys there are written "
                        + "in lower case with dots, such as muster.port")
                .toList();
    }

    /**
     * Returns a warning for each system property under {@code muster} that matches no setting. Such a property does not
     * fail the start, because it may belong to the application.
     *
     * @param builderKeys the keys that the builder sets; these include properties in a relaxed spelling that Spring
     *     Boot has already bound
     */
    public static List<String> forUnknownSystemProperties(Set<String> properties, Set<String> builderKeys) {
        List<String> musterProperties = properties.stream()
                .filter(name -> name.startsWith("muster.")
                        && !TOOL_PROPERTIES.matcher(name).matches())
                .sorted()
                .toList();
        Set<String> known = musterProperties.isEmpty() ? Set.of() : SettingsReader.knownKeys();
        return musterProperties.stream()
                .filter(name -> !known.contains(name))
                .filter(name -> builderKeys.stream()
                        .noneMatch(key ->
                                known.contains(key) && lettersAndDots(key).equals(lettersAndDots(name))))
                .map(name -> "The system property " + SettingParser.trimAndUnquote(name)
                        + " matches no Muster setting; did you mean " + NameSuggester.closestMatch(name, known) + "?")
                .toList();
    }

    private static String lettersAndDots(String key) {
        return key.toLowerCase(Locale.ROOT).replaceAll("[^a-z.]", "");
    }

    /** Returns a warning for each Pekko setting of the builder or the application that has been overridden. */
    public static List<String> forOverriddenPekkoSettings(Config builder, Config application, Config effective) {
        Config configured = application.withFallback(effective).resolve(); // It may refer to keys from other sources.
        SortedSet<String> keys = new TreeSet<>(MUSTER_KEY_BY_PEKKO_KEY.keySet());
        effective.withOnlyPath("pekko").entrySet().forEach(entry -> keys.add(entry.getKey()));
        List<String> warnings = new ArrayList<>();
        for (String key : keys) {
            String musterKey = MUSTER_KEY_BY_PEKKO_KEY.get(key);
            String start = "The setting " + key + " has no effect, because ";
            if (musterKey != null || NodeConfig.isFixed(effective.getValue(key))) {
                if (isOverridden(builder, effective, key) || isOverridden(configured, effective, key)) {
                    warnings.add(
                            start + "the node overrides it; " + (musterKey == null ? "remove it" : "set " + musterKey));
                }
            } else if (isOverridden(builder, effective, key) && !isAppendedTo(builder, effective, key)) {
                warnings.add(
                        start
                                + "the node and application.conf take precedence over the builder; move it to application.conf");
            }
        }
        return warnings;
    }

    private static boolean isOverridden(Config source, Config effective, String key) {
        return source.hasPath(key) && !valueAsString(source, key).equals(valueAsString(effective, key));
    }

    private static boolean isAppendedTo(Config source, Config effective, String key) {
        return source.getAnyRef(key) instanceof List<?> given
                && effective.getAnyRef(key) instanceof List<?> result
                && result.containsAll(given);
    }

    private static String valueAsString(Config config, String key) {
        String text = String.valueOf(config.getValue(key).unwrapped());
        return switch (text) {
            case "on", "yes" -> "true";
            case "off", "no" -> "false";
            default -> text.endsWith(" ms") ? text.substring(0, text.length() - " ms".length()) : text;
        };
    }

    private static String unusedDiscoverySettingWarning(String key, String value, String method) {
        return "The setting muster.discovery." + key + " has no effect, because muster.discovery.method is not "
                + method + "; set that too, or remove " + value;
    }
}
