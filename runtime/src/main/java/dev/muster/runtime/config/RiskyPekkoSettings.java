package dev.muster.runtime.config;

import com.typesafe.config.Config;
import dev.muster.membership.risk.Risk;
import java.util.List;
import java.util.function.BiPredicate;

/** The values of Pekko settings that break one of Muster's guarantees. Each can be accepted by its key. */
public final class RiskyPekkoSettings {
    private static final String ARTERY = "pekko.remote.artery.";
    private static final String SHUTDOWN = "pekko.coordinated-shutdown.";
    private static final String LEAVE_BUDGET = SHUTDOWN + "phases.muster-leave.timeout";

    private record Rule(String key, BiPredicate<Config, String> applies, String consequence) {}

    private static final List<Rule> RULES = List.of(
            new Rule(
                    ARTERY + "advanced.inbound-lanes",
                    (config, key) -> config.getInt(key) > 1,
                    "a deserializer that blocks can be taken for a dead connection, which loses your actors' messages"),
            new Rule(
                    ARTERY + "advanced.outbound-max-restarts",
                    (config, key) -> config.getInt(key) < Integer.MAX_VALUE,
                    "a broken connection is reopened later, and too many failed attempts stop the node"),
            new Rule(
                    ARTERY + "large-message-destinations",
                    (config, key) -> !config.getStringList(key).isEmpty(),
                    "messages to those actors use a connection that is not replaced if it dies silently"),
            new Rule(
                    ARTERY + "untrusted-mode",
                    Config::getBoolean,
                    "Pekko drops the messages between Muster's own actors, and nodes cannot work together"),
            new Rule(
                    "pekko.cluster.multi-data-center.self-data-center",
                    (config, key) -> !config.getString(key).equals("default"),
                    "every entity runs once in each data center, unless all nodes name the same one"),
            new Rule(
                    "pekko.cluster.sharding.handoff-timeout",
                    (config, key) -> config.getDuration(key).compareTo(config.getDuration(LEAVE_BUDGET)) < 0,
                    "Pekko can stop a moving shard before " + LEAVE_BUDGET
                            + " has passed, which drops its tells and cuts off onPassivate"),
            new Rule(
                    "pekko.cluster.run-coordinated-shutdown-when-down",
                    RiskyPekkoSettings::isOff,
                    "a node that was removed from its cluster keeps running, and is never restarted"),
            new Rule(
                    SHUTDOWN + "run-by-actor-system-terminate",
                    RiskyPekkoSettings::isOff,
                    "terminating the actor system skips the leave, and loses accepted tells"),
            new Rule(
                    SHUTDOWN + "phases.muster-leave.enabled",
                    RiskyPekkoSettings::isOff,
                    "a stop skips the hand-off, and loses accepted tells"),
            new Rule(
                    SHUTDOWN + "phases.cluster-leave.enabled",
                    RiskyPekkoSettings::isOff,
                    "a stop looks like a crash, and can lose the last writes to replicated data"));

    private RiskyPekkoSettings() {}

    /** Finds such values in the configuration of a node's actor system. */
    public static void check(Config config, Findings findings) {
        for (Rule rule : RULES) {
            if (config.hasPath(rule.key) && rule.applies.test(config, rule.key)) {
                findings.refuse(new Risk(
                        rule.key,
                        "The setting " + rule.key + " is [" + config.getAnyRef(rule.key) + "], so " + rule.consequence
                                + "; remove it"));
            }
        }
    }

    private static boolean isOff(Config config, String key) {
        return !config.getBoolean(key);
    }
}
