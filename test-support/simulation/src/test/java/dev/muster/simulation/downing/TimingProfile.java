package dev.muster.simulation.downing;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.faults.Delay;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationSettings;
import dev.muster.membership.resolver.DowningConfig;
import dev.muster.membership.swim.SwimConfig;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/**
 * The production settings of a profile, and the network that it is meant for. The heartbeat timings repeat those of
 * {@code ClusterTimings}, whose module is not visible here.
 */
@SuppressWarnings("ImmutableEnumChecker") // The fields are immutable records.
enum TimingProfile {
    LOCAL(Duration.ofMillis(300), Duration.ofSeconds(2), Delay.between(50_000, 200_000)),
    LAN(Duration.ofMillis(500), Duration.ofSeconds(3), Delay.between(200_000, 500_000)),
    WAN(Duration.ofSeconds(1), Duration.ofSeconds(10), Delay.between(40_000_000, 60_000_000));

    final DowningSettings downing;
    final Delay delay;
    private final SwimConfig swim;
    private final Duration heartbeatInterval;
    private final Duration acceptablePause;

    TimingProfile(Duration heartbeatInterval, Duration acceptablePause, Delay delay) {
        String name = name().toLowerCase(Locale.ROOT);
        Config config = ConfigFactory.parseMap(Map.of(
                        "muster.swim.profile", name,
                        "muster.downing.profile", name,
                        "muster.downing.hosts-ask-for-lease", "on"))
                .withFallback(ConfigFactory.defaultReference());
        this.downing = DowningConfig.of(config).settings();
        this.swim = SwimConfig.fromConfig(config);
        this.heartbeatInterval = heartbeatInterval;
        this.acceptablePause = acceptablePause;
        this.delay = delay;
    }

    FormationSettings formation(ContactSource source, int initialNodes) {
        return switch (this) {
            case LOCAL -> FormationSettings.local(source, initialNodes);
            case LAN -> FormationSettings.lan(source, initialNodes);
            case WAN -> FormationSettings.wan(source, initialNodes);
        };
    }

    SwimDetector createDetector(DowningWorld world, SimulatedDowningNode node) {
        return new SwimDetector(
                world,
                node,
                swim.swim(),
                new HeartbeatMonitor(
                        node::localClockNanos, heartbeatInterval, acceptablePause, swim.linkFailedAfter()));
    }
}
