package dev.muster.runtime.config;

import com.typesafe.config.Config;
import dev.muster.membership.address.HostName;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.cassandra.DriverVariables;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.runtime.settings.NodeSettings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Finds settings that have no effect, or not the effect that they appear to have. Most keep the node from starting,
 * because it would use another store, cluster or protection than the intended one.
 */
public final class IneffectiveSettings {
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

    /** A wrong address keeps other nodes from reaching this one, which is visible and harms no data. */
    private static final Pattern ADDRESS_KEY = Pattern.compile(".*\\.(hostname|port)");

    /** A system property that is further from every setting probably belongs to the application. */
    private static final int MAX_TYPOS = 2;

    /** System properties that are read by the launcher, the test kit and other tools, not by the node. */
    private static final Pattern TOOL_PROPERTIES =
            Pattern.compile("muster\\.((demo|test|testkit|bench|simulation)\\..*|cassandra\\.jars)");

    private IneffectiveSettings() {}

    /** Finds unused discovery settings, web names that can never match, and a wildcard as the advertised host. */
    public static void checkNetwork(NodeSettings settings, Findings findings) {
        NodeSettings.Discovery discovery = settings.network().discovery();
        if (!discovery.dnsName().isBlank() && discovery.method() != NodeSettings.Discovery.Method.DNS) {
            findings.refuse(unusedDiscoverySetting("dns-name", discovery.dnsName(), "dns"));
        }
        if (!discovery.file().isBlank() && discovery.method() != NodeSettings.Discovery.Method.FILE) {
            findings.refuse(unusedDiscoverySetting("file", discovery.file(), "file"));
        }
        List<String> unmatched = settings.web().names().stream()
                .filter(name -> name.contains("*")
                        || (name.contains(":") && !HostName.of(name).isIpLiteral()))
                .toList();
        if (!unmatched.isEmpty()) {
            findings.warn("No request can match the entries " + unmatched
                    + " of muster.web-names; use complete host names, without a port and without *");
        }
        if (HostName.of(settings.network().address().host()).isWildcard()) {
            findings.warn(
                    "The setting muster.host is " + settings.network().address().host()
                            + ", a wildcard address that nodes on other machines cannot reach; set muster.host to this "
                            + "machine's name or address, and muster.bind-host to 0.0.0.0 to listen on all interfaces");
        }
    }

    /** Finds a key that nothing uses, as when the application's own server has the routes. */
    public static void checkTls(NodeSettings settings, Config merged, boolean hasBuilderTls, Findings findings) {
        if (settings.web().port() < 0
                && !merged.getString("muster.web-tls.key-store").isEmpty()) {
            findings.refuse(new Risk(
                    "muster.web-tls",
                    "The settings under muster.web-tls have no effect, because muster.web-port is not set; set it,"
                            + " or remove them and configure TLS in the application's own server"));
        }
        if (hasBuilderTls && !merged.getString("muster.tls.key-store").isEmpty()) {
            findings.refuse(
                    new Risk(
                            "muster.tls",
                            "The settings under muster.tls from "
                                    + merged.getValue("muster.tls.key-store")
                                            .origin()
                                            .description()
                                    + " have no effect, because the builder's tls(...) takes precedence; remove one of the two"));
        }
    }

    /** Finds the settings of a database server that is not selected. It names keys only, because values may be secret. */
    public static void checkStore(NodeSettings settings, Config merged, boolean hasDataSource, Findings findings) {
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
        if (!given.isEmpty() && settings.storage().store() != NodeSettings.Storage.Store.POSTGRESQL) {
            findings.refuse(unusedStoreSettings("The PostgreSQL settings " + given, merged, "postgresql"));
        }
    }

    static Risk unusedStoreSettings(String subject, Config merged, String store) {
        return new Risk(
                "unused-" + store + "-settings",
                subject + " have no effect, because muster.store is " + merged.getString("muster.store")
                        + "; set it to " + store + ", or remove them");
    }

    /** Finds each variable that differs from a {@code known} one only in case, separators or invisible characters. */
    static List<Risk> findMisspelledVariables(Map<String, String> environment, Set<String> known) {
        Map<String, String> knownByLetters = new TreeMap<>();
        known.forEach(name -> knownByLetters.put(DriverVariables.normalizeName(name), name));
        List<Risk> risks = new ArrayList<>();
        for (String name : environment.keySet()) {
            String intendedName = knownByLetters.get(DriverVariables.normalizeName(name));
            if (intendedName != null && !intendedName.equals(name)) {
                String shownName = SettingParser.trimAndUnquote(name);
                risks.add(new Risk(
                        shownName,
                        "The environment variable " + shownName + " has no effect: its name must be " + intendedName
                                + ", in upper case and without extra characters"));
            }
        }
        return risks;
    }

    /** Finds each top-level key that looks like a Muster setting but is not one, such as {@code MUSTER_PORT}. */
    public static void checkRootKeys(Set<String> rootKeys, Findings findings) {
        rootKeys.stream()
                .filter(key -> !key.equals("muster")
                        && (SettingParser.trimAndUnquote(key).equalsIgnoreCase("muster")
                                || key.toUpperCase(Locale.ROOT).startsWith("MUSTER_")))
                .sorted()
                .map(SettingParser::trimAndUnquote)
                .forEach(
                        key -> findings.refuse(
                                new Risk(
                                        key,
                                        "The setting " + key
                                                + " has no effect in application.conf or as a system property: keys"
                                                + " there are written in lower case with dots, such as muster.port, and without a byte order mark")));
    }

    /**
     * Finds each system property under {@code muster} that matches no setting. It fails the start if it resembles one.
     *
     * @param builderKeys the keys that the builder sets; these include properties in a relaxed spelling that Spring
     *     Boot has already bound
     */
    public static void checkSystemProperties(Set<String> properties, Set<String> builderKeys, Findings findings) {
        List<String> musterProperties = properties.stream()
                .filter(name -> name.startsWith("muster.")
                        && !TOOL_PROPERTIES.matcher(name).matches())
                .sorted()
                .toList();
        Set<String> known = musterProperties.isEmpty() ? Set.of() : SettingsReader.knownKeys();
        musterProperties.stream()
                .filter(name -> !known.contains(name))
                .filter(name -> builderKeys.stream()
                        .noneMatch(key ->
                                known.contains(key) && lettersAndDots(key).equals(lettersAndDots(name))))
                .map(SettingParser::trimAndUnquote)
                .forEach(name -> reportUnknownProperty(name, known, findings));
    }

    private static void reportUnknownProperty(String name, Set<String> known, Findings findings) {
        String letters = DriverVariables.normalizeName(name);
        String closest = known.stream()
                .min(Comparator.comparingInt(
                        key -> NameSuggester.editDistance(letters, DriverVariables.normalizeName(key))))
                .orElseThrow();
        Optional<String> intended =
                NameSuggester.editDistance(letters, DriverVariables.normalizeName(closest)) <= MAX_TYPOS
                        ? Optional.of(closest)
                        : known.stream().filter(key -> isShortFormOf(key, name)).findFirst();
        String text = "The system property " + name + " matches no Muster setting";
        if (intended.isPresent()) {
            findings.refuse(new Risk(name, text + "; if it is meant for Muster, write " + intended.get()));
        } else {
            findings.warn(text + "; did you mean " + closest + "?");
        }
    }

    /** Returns whether a name omits the first parts of a key, as {@code muster.postgresql.url} does. */
    private static boolean isShortFormOf(String key, String name) {
        return key.endsWith(name.substring("muster".length()));
    }

    private static String lettersAndDots(String key) {
        return key.toLowerCase(Locale.ROOT).replaceAll("[^a-z.]", "");
    }

    /** Finds each Pekko setting of the builder or the application that has been overridden. */
    public static void checkPekkoSettings(Config builder, Config application, Config effective, Findings findings) {
        Config configured = application.withFallback(effective).resolve(); // It may refer to keys from other sources.
        SortedSet<String> keys = new TreeSet<>(MUSTER_KEY_BY_PEKKO_KEY.keySet());
        effective.withOnlyPath("pekko").entrySet().forEach(entry -> keys.add(entry.getKey()));
        for (String key : keys) {
            String musterKey = MUSTER_KEY_BY_PEKKO_KEY.get(key);
            String start = "The setting " + key + " has no effect, because ";
            boolean isSetByNode = musterKey != null || NodeConfig.isFixed(effective.getValue(key));
            if (isSetByNode && (isOverridden(builder, effective, key) || isOverridden(configured, effective, key))) {
                String text =
                        start + "the node overrides it; " + (musterKey == null ? "remove it" : "set " + musterKey);
                if (musterKey == null || ADDRESS_KEY.matcher(key).matches()) {
                    findings.warn(text);
                } else {
                    findings.refuse(new Risk(key, text + " instead"));
                }
            }
        }
    }

    private static boolean isOverridden(Config source, Config effective, String key) {
        return source.hasPath(key) && !valueAsString(source, key).equals(valueAsString(effective, key));
    }

    private static String valueAsString(Config config, String key) {
        String text = String.valueOf(config.getValue(key).unwrapped());
        return switch (text) {
            case "on", "yes" -> "true";
            case "off", "no" -> "false";
            default -> text.endsWith(" ms") ? text.substring(0, text.length() - " ms".length()) : text;
        };
    }

    private static Risk unusedDiscoverySetting(String key, String value, String method) {
        return new Risk(
                "muster.discovery." + key,
                "The setting muster.discovery." + key + " has no effect, because muster.discovery.method is not "
                        + method + "; set that too, or remove " + value);
    }
}
