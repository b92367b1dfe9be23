package dev.muster.runtime.config;

import com.typesafe.config.Config;
import java.util.List;
import java.util.function.BiPredicate;

/** The Pekko settings that an application may change, although some values break one of Muster's guarantees. */
public final class RiskyPekkoSettings {
    private static final String ARTERY = "pekko.remote.artery.";
    private static final String SHUTDOWN = "pekko.coordinated-shutdown.";
    private static final String LEAVE_BUDGET = SHUTDOWN + "phases.muster-leave.timeout";

    private record Risk(String key, BiPredicate<Config, String> applies, String consequence) {}

    private static final List<Risk> RISKS = List.of(
            new Risk(
                    ARTERY + "advanced.inbound-lanes",
                    (config, key) -> config.getInt(key) > 1,
                    "a deserializer that blocks can be taken for a dead connection, which loses your actors' messages"),
            new Risk(
                    ARTERY + "advanced.outbound-max-restarts",
                    (config, key) -> config.getInt(key) < Integer.MAX_VALUE,
                    "a broken connection is reopened later, and too many failed attempts stop the node"),
            new Risk(
                    ARTERY + "large-message-destinations",
                    (config, key) -> !config.getStringList(key).isEmpty(),
                    "messages to those actors use a connection that is not replaced if it dies silently"),
            new Risk(
                    ARTERY + "untrusted-mode",
                    Config::getBoolean,
                    "Pekko drops the messages between Muster's own actors, and nodes cannot work together"),
            new Risk(
                    "pekko.cluster.multi-data-center.self-data-center",
                    (config, key) -> !config.getString(key).equals("default"),
                    "every entity runs once in each data center, unless all nodes name the same one"),
            new Risk(
                    "pekko.cluster.sharding.handoff-timeout",
                    (config, key) -> config.getDuration(key).compareTo(config.getDuration(LEAVE_BUDGET)) < 0,
                    "Pekko can stop a moving shard before " + LEAVE_BUDGET
                            + " has passed, which drops its tells and cuts off onPassivate"),
            new Risk(
                    "pekko.cluster.run-coordinated-shutdown-when-down",
                    RiskyPekkoSettings::isOff,
                    "a node that was removed from its cluster keeps running, and is never restarted"),
            new Risk(
                    SHUTDOWN + "run-by-actor-system-terminate",
                    RiskyPekkoSettings::isOff,
                    "terminating the actor system skips the leave, and loses accepted tells"),
            new Risk(
                    SHUTDOWN + "phases.muster-leave.enabled",
                    RiskyPekkoSettings::isOff,
                    "a stop skips the hand-off, and loses accepted tells"),
            new Risk(
                    SHUTDOWN + "phases.cluster-leave.enabled",
                    RiskyPekkoSettings::isOff,
                    "a stop looks like a crash, and can lose the last writes to replicated data"));

    private RiskyPekkoSettings() {}

    /** Returns a warning for each such value in the configuration of a node's actor system. */
    public static List<String> findWarnings(Config config) {
        return RISKS.stream()
                .filter(risk -> config.hasPath(risk.key) && risk.applies.test(config, risk.key))
                .map(risk -> "The setting " + risk.key + " is [" + config.getAnyRef(risk.key) + "], so "
                        + risk.consequence + "; change it unless you accept that")
                .toList();
    }

    private static boolean isOff(Config config, String key) {
        return !config.getBoolean(key);
    }
}
