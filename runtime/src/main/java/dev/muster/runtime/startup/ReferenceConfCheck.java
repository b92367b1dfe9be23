package dev.muster.runtime.startup;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.StartFailure;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks that the {@code reference.conf} of every module is on the class path. Tools that merge jars into one keep only
 * one file of that name unless they are configured to append them.
 */
final class ReferenceConfCheck {
    /** For each module, a key that only its {@code reference.conf} defines. */
    private static final Map<String, String> PROBE_KEY_BY_MODULE = new TreeMap<>(Map.of(
            "muster-crdt",
            "pekko.actor.serializers.muster-crdt",
            "muster-entities",
            "muster.once",
            "muster-membership",
            "muster.swim",
            "muster-persistence",
            "muster.persistence",
            "muster-runtime",
            "muster.cluster-name",
            "muster-sharding",
            "muster.load-balancing"));

    private ReferenceConfCheck() {}

    /**
     * Checks the class path.
     *
     * @throws StartFailure if a module's defaults are missing
     */
    static void requireAllModules() {
        requireAllModules(ConfigFactory.defaultReferenceUnresolved());
    }

    static void requireAllModules(Config reference) {
        List<String> missing = PROBE_KEY_BY_MODULE.entrySet().stream()
                .filter(module -> !reference.hasPathOrNull(module.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        if (!missing.isEmpty()) {
            throw new StartFailure(
                    "the default settings of " + String.join(", ", missing)
                            + " are missing; the tool that packed this program into one jar kept one reference.conf "
                            + "instead of all: configure it to append them, in maven-shade-plugin with <transformer "
                            + "implementation=\"org.apache.maven.plugins.shade.resource.AppendingTransformer\"><resource>reference.conf</resource></transformer>, in Gradle's shadowJar with append(\"reference.conf\")");
        }
    }
}
