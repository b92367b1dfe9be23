package dev.muster.benchmarks.membership;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.pekko.ClusterPace;
import dev.muster.runtime.Profile;
import dev.muster.runtime.settings.ClusterTimings;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The membership configurations that the {@code membership} case compares. */
enum MembershipSubject {
    /** Muster with the {@code lan} profile. */
    MUSTER,
    /** Muster with the {@code local} profile, which probes more often. */
    LOCAL,
    /** Pekko Cluster with its defaults and its split-brain resolver. */
    PEKKO;

    static List<String> labels() {
        return Arrays.stream(values()).map(MembershipSubject::label).toList();
    }

    static MembershipSubject fromLabel(String label) {
        return valueOf(label.toUpperCase(Locale.ROOT));
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    Config config() {
        return switch (this) {
            case MUSTER -> musterConfig(Profile.LAN);
            case LOCAL -> musterConfig(Profile.LOCAL);
            case PEKKO ->
                ConfigFactory.parseString(
                        "pekko.cluster.downing-provider-class = org.apache.pekko.cluster.sbr.SplitBrainResolverProvider");
        };
    }

    private static Config musterConfig(Profile profile) {
        ClusterTimings timings = profile.timings();
        Config config = ConfigFactory.parseString("""
                muster.swim.profile = %1$s
                muster.downing.profile = %1$s
                muster.downing.hosts-ask-for-lease = on
                pekko.cluster {
                  downing-provider-class = dev.muster.membership.lease.MusterDowning
                  gossip-interval = %2$d ms
                  leader-actions-interval = %2$d ms
                  unreachable-nodes-reaper-interval = %2$d ms
                  failure-detector {
                    implementation-class = dev.muster.membership.swim.SwimFailureDetector
                    heartbeat-interval = %3$d ms
                    expected-response-after = %3$d ms
                    acceptable-heartbeat-pause = %4$d ms
                  }
                }
                """.formatted(
                        profile.name().toLowerCase(Locale.ROOT),
                        timings.gossipInterval().toMillis(),
                        timings.heartbeatInterval().toMillis(),
                        timings.acceptablePause().toMillis()));
        return ClusterPace.slowDown(
                config.withFallback(ConfigFactory.defaultReference().withOnlyPath("pekko.cluster")));
    }
}
