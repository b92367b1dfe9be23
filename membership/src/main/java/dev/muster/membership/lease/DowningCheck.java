package dev.muster.membership.lease;

import com.typesafe.config.Config;
import dev.muster.membership.downing.SharedDowningKeys;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.cluster.ConfigValidation;
import org.apache.pekko.cluster.JoinConfigCompatChecker;
import org.apache.pekko.cluster.Valid;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Refuses a join between nodes that count quorums or leases differently, as two sides could go on then. Where Muster does not down,
 * nothing is compared, so that nodes with and without it can be in one cluster. Pekko runs it on both sides of a join.
 */
public final class DowningCheck extends JoinConfigCompatChecker {
    private static final String PROVIDER_KEY = "pekko.cluster.downing-provider-class";

    private static final List<String> KEYS = Stream.concat(Stream.of(PROVIDER_KEY), SharedDowningKeys.KEYS.stream())
            .toList();

    /** Made by Pekko. */
    public DowningCheck() {}

    @Override
    public Seq<String> requiredKeys() {
        return CollectionConverters.asScala(KEYS).toList();
    }

    @Override
    public ConfigValidation check(Config toCheck, Config actual) {
        if (!MusterDowning.isConfiguredProvider(actual)) {
            return Valid.getInstance();
        }
        boolean usesMusterDowning = toCheck.hasPath(PROVIDER_KEY) && MusterDowning.isConfiguredProvider(toCheck);
        Config normalized =
                usesMusterDowning ? toCheck.withValue(PROVIDER_KEY, actual.getValue(PROVIDER_KEY)) : toCheck;
        return JoinConfigCompatChecker.fullMatch(requiredKeys(), normalized, actual);
    }
}
