package dev.muster.runtime.startup;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.StartFailure;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The files {@code reference.conf}, of which each module has one. Tools that pack all jars into one keep a single file of a name unless they are
 * told to append them.
 */
final class ReferenceConfCheck {
    /** Settings by which the file of a module is known. */
    private static final Map<String, String> PROBE_KEY_BY_MODULE = new TreeMap<>(Map.of(
            "muster-crdt", "pekko.actor.serializers.muster-crdt",
            "muster-membership", "muster.swim",
            "muster-persistence", "muster.persistence",
            "muster-runtime", "muster.cluster-name",
            "muster-sharding", "muster.sharding"));

    private ReferenceConfCheck() {}

    /**
     * Looks for them on the class path.
     *
     * @throws StartFailure if one is missing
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
