package dev.muster.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigMemorySize;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.observation.EntityMdc;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.runtime.Profile;
import dev.muster.runtime.TlsSettings;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.store.NodeStore;
import dev.muster.sharding.bridge.ShardingConfig;
import dev.muster.sharding.cluster.release.MessageRoles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Merges the sources of a node's settings, rejects unknown keys, normalizes the values and converts them into
 * {@link NodeSettings}.
 */
public final class SettingsReader {
    private static final Logger LOG = OneLineLogger.of(SettingsReader.class);
    private static final String ROOT = "muster";
    private static final String DATA = ROOT + ".data";
    private static final Set<String> PATH_KEYS = Set.of(
            ROOT + ".discovery.file",
            ROOT + ".web-token-file",
            ROOT + ".tls.key-store",
            ROOT + ".tls.trust-store",
            ROOT + ".tls.certificate");

    private final Config reference;
    private final SortedMap<String, ConfigValue> defaultsByKey;

    /** Creates a reader that accepts the keys in {@code reference}, which must hold every key with its default. */
    public SettingsReader(Config reference) {
        this.reference = reference;
        this.defaultsByKey = collectDefaults(reference);
    }

    /** Creates a reader for the keys in the {@code reference.conf} files of all modules on the class path. */
    public static SettingsReader fromClassPath() {
        Config reference = ConfigFactory.defaultReference();
        // defaultReference() has the raw text of system properties, and of the variables that a reference.conf names.
        // Restore the defaults, because only they show how to parse that text.
        Config properties = ConfigFactory.systemProperties();
        if (properties.hasPath(ROOT)
                || System.getenv().keySet().stream().anyMatch(name -> name.startsWith("MUSTER_"))) {
            Config defaults = ConfigFactory.defaultReferenceUnresolved()
                    .withOnlyPath(ROOT)
                    .withFallback(reference.withoutPath(ROOT))
                    .resolve(ConfigResolveOptions.noSystem());
            for (var setting : flattenMusterSettings(defaults).entrySet()) {
                String key = setting.getKey();
                if (System.getProperty(key) != null
                        || System.getProperty(key + ".0") != null
                        || System.getenv(toVariableName(key)) != null) {
                    reference = reference.withValue(key, setting.getValue());
                }
            }
        }
        return new SettingsReader(reference);
    }

    /** Converts the builder's settings. The library would turn a {@link Duration} or a size into a number without a unit. */
    public static Config parseBuilder(Map<String, Object> settings) {
        return ConfigFactory.parseMap(withUnits(settings));
    }

    private static Map<String, Object> withUnits(Map<?, ?> settings) {
        Map<String, Object> converted = new LinkedHashMap<>();
        settings.forEach((key, value) -> {
            Object withUnit = value;
            if (value instanceof Duration time) {
                withUnit = time.toMillis() + "ms";
            } else if (value instanceof ConfigMemorySize size) {
                withUnit = size.toBytes() + " B";
            } else if (value instanceof Map<?, ?> nested && !(value instanceof ConfigValue)) {
                withUnit = withUnits(nested);
            }
            converted.put(String.valueOf(key), withUnit);
        });
        return converted;
    }

    /** Returns the keys that {@code reference.conf} defines, excluding keys that exist only as system properties. */
    static Set<String> knownKeys() {
        Config others = ConfigFactory.systemProperties().withoutPath(ROOT); // a library's defaults may refer to them
        return collectDefaults(ConfigFactory.defaultReferenceUnresolved()
                        .withFallback(others)
                        .resolve())
                .keySet();
    }

    /**
     * Merges all sources into one resolved configuration. Earlier arguments take precedence.
     *
     * @throws IllegalArgumentException if a source has an unknown key, in which case the message suggests the closest
     *     known one, or if a value has the wrong type
     */
    public Config merge(Config builder, Config application, Map<String, String> environment) {
        Findings findings = new Findings();
        Config merged = merge(builder, application, environment, findings);
        findings.report(merged);
        return merged;
    }

    /** Like {@link #merge(Config, Config, Map)}, but leaves the reports about environment variables to the caller. */
    public Config merge(Config builder, Config application, Map<String, String> environment, Findings findings) {
        requireKnownKeys(builder);
        requireKnownKeys(application);
        Config explicit = builder.withFallback(application);
        EnvironmentSettings variables = new EnvironmentSettings(
                environment,
                defaultsByKey.keySet(),
                flattenMusterSettings(builder).keySet(),
                () -> explicit.withFallback(reference).resolve());
        Config configured = explicit.withFallback(variables.values());
        Config merged = configured.withFallback(defaultsFor(configured)).resolve();
        Config normalized = StoreSelection.followUrl(configured, normalizeValues(merged));
        variables.check(merged, normalized, findings);
        return normalized;
    }

    /**
     * Returns the defaults, in which the profile follows the discovery method, and failure detection, downing and the
     * join timeout follow the profile.
     */
    private Config defaultsFor(Config configured) {
        String method = SettingParser.trimAndUnquote(
                configured.withFallback(reference).resolve().getString("muster.discovery.method"));
        Config base = method.equalsIgnoreCase(NodeSettings.Discovery.Method.STORE.name())
                ? OwnAddress.markAsDefault(reference)
                        .withValue("muster.profile", ConfigValueFactory.fromAnyRef("lan", "muster.discovery.method"))
                : reference;
        String profile = SettingParser.trimAndUnquote(
                configured.withFallback(base).resolve().getString("muster.profile"));
        ConfigValue profileValue = ConfigValueFactory.fromAnyRef(profile.toLowerCase(Locale.ROOT), "muster.profile");
        Config defaults =
                base.withValue("muster.swim.profile", profileValue).withValue("muster.downing.profile", profileValue);
        // Under wan, a new node may wait 30 s before it votes, and a failed attempt binds its voters for another 40 s.
        return profile.equalsIgnoreCase(Profile.WAN.name())
                ? defaults.withValue("muster.join-timeout", ConfigValueFactory.fromAnyRef("180s", "muster.profile"))
                : defaults;
    }

    /**
     * Normalizes every value under {@code muster}, so that any module can read it with the ordinary {@link Config}
     * getters.
     */
    private Config normalizeValues(Config merged) {
        Config normalized = merged;
        for (Map.Entry<String, ConfigValue> setting :
                flattenMusterSettings(merged).entrySet()) {
            String key = setting.getKey();
            ConfigValue value = setting.getValue();
            Object parsed = parseValue(key, value);
            if (!String.valueOf(parsed).equals(String.valueOf(value.unwrapped()))) {
                normalized = normalized.withValue(
                        key,
                        ConfigValueFactory.fromAnyRef(parsed, value.origin().description()));
            }
        }
        return normalized;
    }

    private Object parseValue(String key, ConfigValue value) {
        ConfigValue defaultValue = defaultsByKey.get(key);
        Object rawValue = value.unwrapped();
        if (defaultValue == null
                || defaultValue.equals(value)
                || (key.contains("dispatcher.") && !SettingParser.isDuration(defaultValue))) {
            return rawValue; // Pekko's dispatcher settings accept words in place of numbers
        }
        try {
            if (key.equals(DATA)) {
                DataDirectory directory =
                        DataDirectory.resolve(String.valueOf(rawValue), String.valueOf(defaultValue.unwrapped()));
                if (!directory.warning().isEmpty()) {
                    LOG.warn(directory.warning());
                }
                return directory.path();
            } else if (key.endsWith(".password")) {
                return String.valueOf(rawValue).replaceAll("[\\r\\n]+$", "");
            } else if (key.equals(PostgresqlSettings.ROOT + ".url")) {
                return SettingParser.trimAndUnquote(rawValue); // The parser's errors would repeat a password in it.
            } else if (key.equals("muster.memory-budget")) { // Its default, auto, does not show its type.
                return SettingParser.parseSize(rawValue);
            } else if (PATH_KEYS.contains(key)) {
                return SettingParser.parsePath(String.valueOf(rawValue));
            }
            Object read = SettingParser.parse(defaultValue, rawValue);
            return key.equals("muster.downing.strategy") ? String.valueOf(read).toLowerCase(Locale.ROOT) : read;
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    key + " " + e.getMessage() + ", in " + value.origin().description(), e);
        }
    }

    /**
     * Converts a merged configuration into the node's settings.
     *
     * @throws IllegalArgumentException if a value has the wrong type or is out of range
     */
    public static NodeSettings read(Config merged, @Nullable TlsSettings builderTls) {
        try {
            Config muster = merged.getConfig(ROOT);
            requireJournalFileUnset(muster.getString("persistence.sqlite.file"));
            MessageRoles.limitRole(merged); // validates muster.largest-message
            EntityMdc.readLoggedKeys(merged);
            MemoryBudget.fromConfig(merged); // validates muster.memory-budget
            ShardingConfig.validate(merged);
            return new NodeSettings(
                    muster.getString("cluster-name"),
                    readNetwork(muster, builderTls),
                    readEnum(Profile.values(), muster, "profile"),
                    new NodeSettings.Storage(
                            readEnum(NodeSettings.Storage.Store.values(), muster, "store"),
                            Path.of(muster.getString("data"))),
                    new NodeSettings.Web(
                            muster.getString("web-host"),
                            muster.getInt("web-port"),
                            muster.getStringList("web-names"),
                            muster.getBoolean("web-insecure")),
                    new TreeSet<>(muster.getStringList("roles")),
                    new NodeSettings.Hosting(
                            muster.getInt("shards"),
                            muster.getInt("moves-at-once"),
                            muster.getInt("weight"),
                            muster.getString("zone")));
        } catch (ConfigException e) {
            throw new IllegalArgumentException(describe(e), e);
        }
    }

    private static NodeSettings.Network readNetwork(Config muster, @Nullable TlsSettings builderTls) {
        return new NodeSettings.Network(
                new NodeSettings.Address(
                        muster.getString("host"),
                        muster.getInt("port"),
                        muster.getString("bind-host"),
                        muster.getInt("bind-port")),
                muster.getStringList("seeds"),
                readDiscovery(muster),
                muster.getDuration("join-timeout"),
                builderTls == null ? readTls(muster.getConfig("tls")) : builderTls,
                muster.getBoolean("insecure"));
    }

    private static void requireJournalFileUnset(String journalFile) {
        if (!journalFile.isEmpty()) {
            throw new IllegalArgumentException(
                    "muster.persistence.sqlite.file cannot be set for a node, whose journal is "
                            + "always journal.db in the directory muster.data; set muster.data instead, was "
                            + journalFile);
        }
    }

    /**
     * Returns whether a failed start should print its stack trace. The start may have failed because of invalid
     * settings, so this method reads only that one key and returns false on any error.
     */
    public static boolean isStacktraceEnabled(Config application, Map<String, String> environment) {
        String key = ROOT + ".stacktrace";
        Map<String, String> fallback = Map.of(key, environment.getOrDefault(toVariableName(key), "false"));
        try {
            Config config = application
                    .withOnlyPath(key)
                    .withFallback(ConfigFactory.parseMap(fallback))
                    .resolve();
            Object read = SettingParser.parse(
                    ConfigValueFactory.fromAnyRef(false), config.getValue(key).unwrapped());
            return config.withValue(key, ConfigValueFactory.fromAnyRef(read)).getBoolean(key);
        } catch (ConfigException | IllegalArgumentException e) {
            return false;
        }
    }

    /**
     * Rewrites a message of the configuration library so that it starts with the full key. The library starts with the
     * origin and omits the {@code muster} prefix.
     */
    private static String describe(ConfigException e) {
        String message = String.valueOf(e.getMessage());
        String origin = e.origin() == null ? "" : e.origin().description() + ": ";
        String fault = message.startsWith(origin) ? message.substring(origin.length()) : message;
        return ROOT + "." + fault
                + (origin.isEmpty() ? "" : ", in " + e.origin().description());
    }

    /** Returns the enum constant that a setting names, ignoring case. */
    private static <E extends Enum<E>> E readEnum(E[] constants, Config muster, String key) {
        String name = muster.getString(key);
        List<String> names = Arrays.stream(constants)
                .map(each -> each.name().toLowerCase(Locale.ROOT))
                .toList();
        int index = names.indexOf(name.toLowerCase(Locale.ROOT));
        if (index < 0) {
            int last = names.size() - 1;
            throw new IllegalArgumentException(ROOT + "." + key + " must be "
                    + String.join(", ", names.subList(0, last)) + " or " + names.get(last) + ", was " + name);
        }
        return constants[index];
    }

    private static NodeSettings.Discovery readDiscovery(Config muster) {
        Config discovery = muster.getConfig("discovery");
        return new NodeSettings.Discovery(
                readEnum(NodeSettings.Discovery.Method.values(), muster, "discovery.method"),
                discovery.getString("dns-name"),
                discovery.getInt("dns-port"),
                discovery.getString("file"),
                discovery.getDuration("interval"),
                muster.getInt("initial-nodes"));
    }

    private static @Nullable TlsSettings readTls(Config tls) {
        String keyStore = tls.getString("key-store");
        String trustStore = tls.getString("trust-store");
        if (keyStore.isEmpty() != trustStore.isEmpty()) {
            throw new IllegalArgumentException(
                    "muster.tls.key-store and muster.tls.trust-store must be set together, were '" + keyStore
                            + "' and '" + trustStore + "'");
        }
        String certificate = tls.getString("certificate");
        if (keyStore.isEmpty() && !certificate.isEmpty()) {
            throw new IllegalArgumentException(
                    "muster.tls.certificate needs the private key in muster.tls.key-store and"
                            + " the authorities in muster.tls.trust-store, but both were empty");
        }
        String password = tls.getString("password");
        return keyStore.isEmpty()
                ? null
                : new TlsSettings(
                        Path.of(keyStore),
                        Path.of(trustStore),
                        () -> password,
                        certificate.isEmpty() ? null : Path.of(certificate));
    }

    static String toVariableName(String key) {
        return key.replace('.', '_').replace('-', '_').toUpperCase(Locale.ROOT);
    }

    private static SortedMap<String, ConfigValue> collectDefaults(Config reference) {
        SortedMap<String, ConfigValue> known = flattenMusterSettings(reference);
        // Pekko applies these fallback settings to every journal and snapshot plugin, so they are valid keys under
        // Muster's plugins too.
        for (String plugin : List.of("journal", "snapshot")) {
            String fallback =
                    "pekko.persistence." + (plugin.equals("journal") ? plugin : "snapshot-store") + "-plugin-fallback";
            if (reference.hasPath(fallback)) {
                for (NodeSettings.Storage.Store store : NodeSettings.Storage.Store.values()) {
                    String path = ROOT + ".persistence."
                            + NodeStore.providerOf(store, null).name() + "." + plugin;
                    reference
                            .getConfig(fallback)
                            .entrySet()
                            .forEach(entry -> known.putIfAbsent(path + "." + entry.getKey(), entry.getValue()));
                }
            }
        }
        return known;
    }

    private void requireKnownKeys(Config source) {
        for (String key : flattenMusterSettings(source).keySet()) {
            if (!defaultsByKey.containsKey(key)) {
                throw new IllegalArgumentException("the setting " + key + " does not exist; did you mean "
                        + NameSuggester.closestMatch(key, defaultsByKey.keySet()) + "?");
            }
        }
    }

    private static SortedMap<String, ConfigValue> flattenMusterSettings(Config source) {
        SortedMap<String, ConfigValue> leaves = new TreeMap<>();
        if (source.hasPath(ROOT)) {
            source.getConfig(ROOT)
                    .entrySet()
                    .forEach(entry -> leaves.put(
                            ROOT + "." + String.join(".", ConfigUtil.splitPath(entry.getKey())), entry.getValue()));
        }
        return leaves;
    }
}
