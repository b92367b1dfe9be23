package dev.muster.membership.settings;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigSyntax;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.util.Collections;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Loads {@code application.conf} and its siblings as the configuration library does, except for properties files. The
 * library takes a byte order mark for a part of the first key, and applies the sections of all Spring profiles at once.
 */
public final class SettingsFiles {
    private static final String PROPERTIES = "application.properties";
    private static final Pattern SECTION_SEPARATOR = Pattern.compile("(?m)^[#!]---[ \\t]*$");

    /** What to read of {@code application.properties}. */
    public enum PropertiesUse {
        /** Reads nothing, because Spring Boot reads the file. */
        NONE,
        /** Skips the sections that Spring Boot applies only under a condition, such as a profile. */
        UNCONDITIONAL,
        /** Fails if such a section has settings, because it is unknown whether they apply. */
        ALL
    }

    private SettingsFiles() {}

    /**
     * Returns the unresolved settings of the application's files, without the system properties.
     *
     * @throws IllegalArgumentException if a properties file cannot be used
     */
    public static Config loadApplication(PropertiesUse use) {
        if (Stream.of("config.file", "config.resource", "config.url", "config.strategy")
                .anyMatch(replacement -> System.getProperty(replacement) != null)) {
            return ConfigFactory.defaultApplication();
        }
        Config config = ConfigFactory.parseResources("application.conf")
                .withFallback(ConfigFactory.parseResources("application.json"));
        if (use == PropertiesUse.NONE) {
            return config;
        }
        try {
            ClassLoader loader = Objects.requireNonNull(Thread.currentThread().getContextClassLoader());
            for (URL file : Collections.list(loader.getResources(PROPERTIES))) {
                config = config.withFallback(parseProperties(file, use));
            }
            return config;
        } catch (IOException unreadable) {
            throw new IllegalArgumentException("failed to read " + PROPERTIES + ": " + unreadable, unreadable);
        }
    }

    /** Parses the file that a command has been given, which must exist. */
    public static Config parse(File file) {
        if (!file.getName().endsWith(".properties")) {
            return ConfigFactory.parseFile(file, ConfigParseOptions.defaults().setAllowMissing(false));
        }
        try {
            return parseProperties(file.toURI().toURL(), PropertiesUse.ALL);
        } catch (IOException unreadable) {
            throw new IllegalArgumentException("failed to read " + file + ": " + unreadable, unreadable);
        }
    }

    private static Config parseProperties(URL file, PropertiesUse use) throws IOException {
        String text;
        try (InputStream in = file.openStream()) {
            text = new String(in.readAllBytes(), UTF_8).replace("\uFEFF", "");
        }
        if (text.indexOf('\0') >= 0) {
            throw new IllegalArgumentException(file + " is not in UTF-8, but probably in UTF-16; save it as UTF-8");
        }
        ConfigParseOptions options =
                ConfigParseOptions.defaults().setSyntax(ConfigSyntax.PROPERTIES).setOriginDescription(file.toString());
        Config config = ConfigFactory.empty();
        for (String sectionText : SECTION_SEPARATOR.split(text, -1)) {
            Config section = ConfigFactory.parseString(sectionText, options);
            if (!section.hasPath("spring.config.activate")) {
                config = section.withFallback(config);
            } else if (use == PropertiesUse.ALL
                    && Stream.of("muster", "pekko", "datastax-java-driver").anyMatch(section::hasPath)) {
                throw new IllegalArgumentException(file + " has settings in a section with spring.config.activate,"
                        + " which only Spring Boot can evaluate; let Muster's starter create the node, or move them to"
                        + " a file of their own");
            }
        }
        return config;
    }
}
