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
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Reads the settings of a node, and of Cassandra's driver, from the properties of an application, by Boot's rules for names and for which source wins. */
public final class NodeProperties {
    private static final List<String> ROOT_PREFIXES = List.of("muster", "datastax-java-driver");

    /** The node warns of a variable whose setting has a value from any other origin. */
    private static final String VARIABLE_ORIGIN = "environment variables";

    /** What Kubernetes puts into MUSTER_PORT for a service that is called muster. */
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
            // The node itself refuses variables that set nothing, and knows those that only seem to be its own.
            if (source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource) {
                sources.add(source.filter(name -> !isKubernetesServiceAddress(source.getConfigurationProperty(name))));
            } else {
                sources.add(source);
                registerUnknownKeys(source);
            }
        }
    }

    /** What the application sets, by the keys of the node. Keys that do not exist are among them: it is the node that refuses those. */
    public static Map<String, Object> of(Environment environment) {
        return new NodeProperties(environment).readValues();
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

    /** In YAML, a block whose lines are all comments is an empty text. */
    private boolean isEmptyBlock(ConfigurationPropertyName name, @Nullable ConfigurationProperty property) {
        return property != null
                && property.getValue().toString().isEmpty()
                && settings.keySet().stream().anyMatch(name::isAncestorOf);
    }

    /** Without the index of a list, which is {@code [0]} to Boot and {@code .0} to the driver. */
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

    /** The node reads a list of its own from a text, in more ways than Boot does; the driver does not. */
    private static boolean isDriverSetting(ConfigurationPropertyName name) {
        return !name.getElement(0, Form.DASHED).equals("muster");
    }

    private record Setting(String key, PropertyType type) {}
}
