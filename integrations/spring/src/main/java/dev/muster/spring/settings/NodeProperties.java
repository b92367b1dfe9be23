package dev.muster.spring.settings;

import static java.util.Objects.requireNonNullElse;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.persistence.cassandra.DriverOptions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Reads the settings of the node, of the Cassandra driver and of Pekko from Spring's {@code Environment}, using Spring Boot's
 * relaxed binding and its order of property sources.
 */
public final class NodeProperties {
    private static final List<String> ROOT_PREFIXES = List.of("muster", "datastax-java-driver");

    /**
     * The origin given to values from environment variables. The node warns about a variable if the value of its
     * setting has any other origin.
     */
    private static final String VARIABLE_ORIGIN = "environment variables";

    /** Matches the value that Kubernetes assigns to MUSTER_PORT if there is a service named muster. */
    private static final Pattern KUBERNETES_SERVICE_ADDRESS = Pattern.compile("(tcp|udp|sctp)://.*");

    private final List<ConfigurationPropertySource> sources = new ArrayList<>();
    private final Map<ConfigurationPropertyName, Setting> settings = new LinkedHashMap<>();
    private final PropertySourcesPlaceholdersResolver placeholders;

    private NodeProperties(Environment environment) {
        placeholders = new PropertySourcesPlaceholdersResolver(environment);
        Config defaults = ReferenceDefaults.load();
        ROOT_PREFIXES.forEach(root -> ReferenceDefaults.settingsUnder(root, defaults)
                .forEach((key, value) -> registerSetting(key, PropertyType.of(value))));
        DriverOptions.listAll(defaults).forEach((key, valueType) -> registerSetting(key, PropertyType.of(valueType)));
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            // Unknown environment variables are not passed on as settings. The node checks the environment itself,
            // rejecting misspelled settings and ignoring unrelated variables that share the prefix.
            if (source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource) {
                sources.add(source.filter(name -> !isKubernetesServiceAddress(source.getConfigurationProperty(name))));
            } else {
                sources.add(source);
                registerUnknownKeys(source);
            }
        }
    }

    /**
     * Returns the values that the application sets, by Muster setting key. Unknown keys are included so that the node
     * can reject them.
     */
    public static Map<String, Object> of(Environment environment) {
        Map<String, Object> values = new NodeProperties(environment).readValues();
        if (environment instanceof ConfigurableEnvironment configurable) {
            values.putAll(readPekkoValues(configurable));
        }
        return values;
    }

    /** Pekko's keys can contain class names, so they are passed on as written. The node reads system properties itself. */
    private static Map<String, Object> readPekkoValues(ConfigurableEnvironment environment) {
        Map<String, String> sourceNames = new TreeMap<>();
        Map<String, Object> values = new TreeMap<>();
        for (PropertySource<?> source : environment.getPropertySources()) {
            if (source instanceof EnumerablePropertySource<?> names) {
                for (String name : names.getPropertyNames()) {
                    String value = name.startsWith("pekko.") && System.getProperty(name) == null
                            ? environment.getProperty(name)
                            : null;
                    if (value == null) {
                        continue;
                    }
                    // A list comes whole from the first source that has it. An empty block of YAML is an empty string.
                    String list = name.replaceFirst("\\[[0-9]+].*", "");
                    if (sourceNames
                                    .computeIfAbsent(list, first -> source.getName())
                                    .equals(source.getName())
                            && !value.isEmpty()) {
                        values.put(toPath(name), value.equals("false") ? "off" : value); // YAML reads off as false.
                    }
                }
            }
        }
        return values;
    }

    /** Spring puts brackets around an index, and around a map's key that has dots or other special characters. */
    private static String toPath(String name) {
        return name.replaceAll("\\[([0-9]+)]", ".$1").replaceAll("\\.?\\[([^]]+)]", ".\"$1\"");
    }

    private void registerSetting(String key, PropertyType type) {
        settings.putIfAbsent(ConfigurationPropertyName.adapt(key, '.'), new Setting(key, type));
    }

    private static boolean isKubernetesServiceAddress(@Nullable ConfigurationProperty property) {
        return property != null
                && KUBERNETES_SERVICE_ADDRESS
                        .matcher(property.getValue().toString())
                        .matches();
    }

    private void registerUnknownKeys(ConfigurationPropertySource source) {
        if (source instanceof IterableConfigurationPropertySource names) {
            names.stream()
                    .filter(name -> ROOT_PREFIXES.stream()
                            .anyMatch(root -> ConfigurationPropertyName.of(root).isAncestorOf(name)))
                    .filter(name -> !isEmptyBlock(name, source.getConfigurationProperty(name)))
                    .forEach(name -> registerSetting(toSettingKey(name), PropertyType.TEXT));
        }
    }

    /** YAML parses a block that contains only comments as an empty string, which must not be treated as a value. */
    private boolean isEmptyBlock(ConfigurationPropertyName name, @Nullable ConfigurationProperty property) {
        return property != null
                && property.getValue().toString().isEmpty()
                && settings.keySet().stream().anyMatch(name::isAncestorOf);
    }

    /** Returns the key without any list index, which Spring Boot writes as {@code [0]} and the driver as {@code .0}. */
    private static String toSettingKey(ConfigurationPropertyName name) {
        List<String> elements = new ArrayList<>();
        for (int i = 0; i < name.getNumberOfElements() && !name.isNumericIndex(i); i++) {
            elements.add(name.getElement(i, Form.DASHED));
        }
        return String.join(".", elements).replaceFirst("\\.[0-9]+$", "");
    }

    private Map<String, Object> readValues() {
        Map<String, Object> values = new TreeMap<>();
        settings.forEach((name, setting) -> {
            Object value = resolveValue(name, setting.type());
            if (value != null) {
                values.put(setting.key(), value);
            }
        });
        return values;
    }

    private @Nullable Object resolveValue(ConfigurationPropertyName name, PropertyType type) {
        for (ConfigurationPropertySource source : sources) {
            ConfigurationProperty property = source.getConfigurationProperty(name);
            Object value;
            if (property != null && !(type == PropertyType.LIST && isDriverSetting(name))) {
                value = type.toMusterSyntax(
                        requireNonNullElse(placeholders.resolvePlaceholders(property.getValue()), ""));
            } else if (property != null || source.getConfigurationProperty(name.append("[0]")) != null) {
                value = new Binder(List.of(source), placeholders)
                        .bind(name, Bindable.listOf(String.class))
                        .orElse(List.of());
            } else {
                continue;
            }
            return source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource
                    ? ConfigValueFactory.fromAnyRef(value, VARIABLE_ORIGIN)
                    : value;
        }
        return null;
    }

    /**
     * The driver cannot parse a list from a string, so Spring Boot must bind its lists. The node parses its own lists,
     * and accepts more formats than Spring Boot does.
     */
    private static boolean isDriverSetting(ConfigurationPropertyName name) {
        return !name.getElement(0, Form.DASHED).equals("muster");
    }

    private record Setting(String key, PropertyType type) {}
}
