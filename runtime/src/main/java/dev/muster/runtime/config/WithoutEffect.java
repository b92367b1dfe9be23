package dev.muster.runtime.config;

import com.typesafe.config.Config;
import dev.muster.membership.address.HostName;
import dev.muster.persistence.cassandra.DriverVariables;
import dev.muster.runtime.NodeSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Finds what was set and does nothing, or not what it seems to do: a sentence each, as the node starts all the same. */
public final class WithoutEffect {
    /** Settings of Pekko that a node sets itself, and ours in their place. */
    private static final SortedMap<String, String> REPLACED = new TreeMap<>(Map.of(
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

    /** System properties that the launcher, the test kit and the like read, and no node. */
    private static final Pattern OF_TOOLS =
            Pattern.compile("muster\\.((demo|test|testkit|bench|simulation)\\..*|cassandra\\.jars)");

    private WithoutEffect() {}

    /** Looks through what a node starts with. */
    public static List<String> in(NodeSettings settings) {
        List<String> sentences = new ArrayList<>();
        NodeSettings.Discovery discovery = settings.network().discovery();
        if (!discovery.dnsName().isBlank() && discovery.method() != NodeSettings.Discovery.Method.DNS) {
            sentences.add(unused("dns-name", discovery.dnsName(), "dns"));
        }
        if (!discovery.file().isBlank() && discovery.method() != NodeSettings.Discovery.Method.FILE) {
            sentences.add(unused("file", discovery.file(), "file"));
        }
        List<String> unmatched = settings.web().names().stream()
                .filter(name -> name.contains("*")
                        || (name.contains(":") && !HostName.of(name).isLiteral()))
                .toList();
        if (!unmatched.isEmpty()) {
            sentences.add("no request has a name like " + unmatched
                    + " of muster.web-names; write whole names, without a port and without *");
        }
        if (HostName.of(settings.network().address().host()).isWildcard()) {
            sentences.add("muster.host is " + settings.network().address().host()
                    + ", which each machine takes for itself, so that nodes on others do not reach this one; set muster.host to"
                    + " this machine's name or address, and muster.bind-host to 0.0.0.0 to listen at all of them");
        }
        return sentences;
    }

    /** Looks for variables that only seem to be {@code known} ones: names in lower case, with other separators, or with an invisible character. */
    static List<String> among(Map<String, String> environment, Set<String> known) {
        Map<String, String> knownByLetters = new TreeMap<>();
        known.forEach(name -> knownByLetters.put(DriverVariables.letters(name), name));
        List<String> sentences = new ArrayList<>();
        for (String name : environment.keySet()) {
            String meant = knownByLetters.get(DriverVariables.letters(name));
            if (meant != null && !meant.equals(name)) {
                sentences.add(
                        "the environment variable " + WrittenValue.text(name) + " has no effect: its name must be "
                                + meant + ", in capitals and with nothing before or behind it");
            }
        }
        return sentences;
    }

    /** Looks among the outermost keys of a configuration for those that only seem to be ours. */
    public static List<String> beside(Set<String> outermost) {
        return outermost.stream()
                .filter(key -> !key.equals("muster")
                        && (key.equalsIgnoreCase("muster")
                                || key.toUpperCase(Locale.ROOT).startsWith("MUSTER_")))
                .sorted()
                .map(key -> "the setting " + WrittenValue.text(key)
                        + " has no effect in application.conf or as a system"
                        + " property: settings there are named as muster.port is, in small letters and with dots")
                .toList();
    }

    /**
     * Looks among the names of system properties for those below {@code muster} that are no settings. They cannot stop the start, as an application
     * may have such properties of its own.
     *
     * @param given the keys that the builder sets; Spring Boot gives it those of properties that are spelt in its way
     */
    public static List<String> misspelt(Set<String> properties, Set<String> given) {
        List<String> ours = properties.stream()
                .filter(name ->
                        name.startsWith("muster.") && !OF_TOOLS.matcher(name).matches())
                .sorted()
                .toList();
        Set<String> known = ours.isEmpty() ? Set.of() : SettingsReader.keys();
        return ours.stream()
                .filter(name -> !known.contains(name))
                .filter(name -> given.stream()
                        .noneMatch(key -> known.contains(key) && letters(key).equals(letters(name))))
                .map(name -> "the system property " + WrittenValue.text(name)
                        + " is no setting of Muster; did you mean " + Nearest.to(name, known) + "?")
                .toList();
    }

    private static String letters(String key) {
        return key.toLowerCase(Locale.ROOT).replaceAll("[^a-z.]", "");
    }

    /** Looks for settings of Pekko that say something else than what the node runs with. */
    public static List<String> replaced(Config application, Config running) {
        Config asked = application.resolveWith(running); // a file may refer to what stands elsewhere
        return REPLACED.entrySet().stream()
                .filter(each -> asked.hasPath(each.getKey())
                        && !text(asked, each.getKey()).equals(text(running, each.getKey())))
                .map(each -> each.getKey() + " has no effect, as the node sets it; set " + each.getValue())
                .toList();
    }

    private static String text(Config config, String key) {
        return String.valueOf(config.getValue(key).unwrapped());
    }

    private static String unused(String key, String value, String method) {
        return "muster.discovery." + key + " has no effect, as muster.discovery.method is not " + method
                + "; set that too, or remove " + value;
    }
}
