package dev.muster.membership.wire;

import com.typesafe.config.Config;
import java.util.List;
import org.apache.pekko.cluster.ConfigValidation;
import org.apache.pekko.cluster.Invalid;
import org.apache.pekko.cluster.JoinConfigCompatChecker;
import org.apache.pekko.cluster.Valid;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Rejects a join with an actor system whose release of Muster has no {@link Extensions} in its frames. This protects
 * programs that use a part of Muster without a node, and thus without its handshake. Such a system has Muster's settings,
 * but has not registered this checker. Pekko runs the check on both sides of a join.
 */
public final class WireFormatCheck extends JoinConfigCompatChecker {
    private static final String OWN_KEY = "pekko.cluster.configuration-compatibility-check.checkers.muster-wire-format";

    /** A key that every release of Muster sends when it joins. */
    private static final String MUSTER_KEY = "muster.downing.strategy";

    /** Creates the checker. Pekko calls this constructor by reflection. */
    public WireFormatCheck() {}

    @Override
    public Seq<String> requiredKeys() {
        return CollectionConverters.asScala(List.of(OWN_KEY, MUSTER_KEY)).toList();
    }

    @Override
    public ConfigValidation check(Config toCheck, Config actual) {
        if (toCheck.hasPath(OWN_KEY) || !toCheck.hasPath(MUSTER_KEY)) {
            return Valid.getInstance();
        }
        String reason = "the other node runs the release bd94942b2 of Muster or an earlier one, and the upgrade to this"
                + " release is a full stop; stop all old nodes, and then start the new ones";
        return new Invalid(CollectionConverters.asScala(List.of(reason)).toList());
    }
}
