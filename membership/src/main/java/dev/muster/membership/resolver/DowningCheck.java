package dev.muster.membership.resolver;

import static dev.muster.membership.resolver.ResolverProvider.PROVIDER_KEY;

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
 * Rejects a join between nodes whose downing settings differ, because nodes that count quorums or leases differently
 * could let both sides of a partition survive. It compares the downing provider, the strategy and its settings, the
 * profile, {@code lease}, {@code guard}, {@code dry-run} and {@code hosts-ask-for-lease}.
 *
 * <p>Muster's {@code reference.conf} registers this checker, and Pekko runs it on both sides of a join. On a node that
 * uses another downing provider, it compares nothing, so that node can form a cluster with nodes that do not have
 * Muster on their class path.
 */
public final class DowningCheck extends JoinConfigCompatChecker {

    private static final List<String> KEYS = Stream.concat(Stream.of(PROVIDER_KEY), SharedDowningKeys.KEYS.stream())
            .toList();

    /** Creates the checker. Pekko calls this constructor by reflection. */
    public DowningCheck() {}

    @Override
    public Seq<String> requiredKeys() {
        return CollectionConverters.asScala(KEYS).toList();
    }

    @Override
    public ConfigValidation check(Config toCheck, Config actual) {
        if (!ResolverProvider.isConfiguredProvider(actual)) {
            return Valid.getInstance();
        }
        boolean usesMusterDowning = toCheck.hasPath(PROVIDER_KEY) && ResolverProvider.isConfiguredProvider(toCheck);
        Config normalized =
                usesMusterDowning ? toCheck.withValue(PROVIDER_KEY, actual.getValue(PROVIDER_KEY)) : toCheck;
        return JoinConfigCompatChecker.fullMatch(requiredKeys(), normalized, actual);
    }
}
