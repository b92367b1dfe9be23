package dev.muster.membership.risk;

import com.typesafe.config.Config;
import dev.muster.membership.log.OneLineLogger;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.Logger;

/**
 * The names of the {@link Risk}s that a user has accepted. An unknown name is ignored, because it may be that of a later
 * release, and a misspelled one leaves the refusal in force.
 */
public final class AcceptedRisks {
    public static final String KEY = "muster.accepted-risks";

    private static final Logger LOG = OneLineLogger.of(AcceptedRisks.class);

    private final List<String> names;

    private AcceptedRisks(List<String> names) {
        this.names = names;
    }

    /** Reads the list from the root configuration of a node. */
    public static AcceptedRisks of(Config config) {
        return new AcceptedRisks(config.getStringList(KEY));
    }

    public boolean contains(Risk risk) {
        return !risk.name().isEmpty() && names.stream().anyMatch(risk.name()::equalsIgnoreCase);
    }

    /**
     * Logs the risks that are accepted, and refuses all others together.
     *
     * @throws IllegalStateException if there are others
     */
    public void require(List<Risk> risks) {
        List<String> refusals = new ArrayList<>();
        for (Risk risk : risks.stream().distinct().toList()) {
            if (contains(risk)) {
                LOG.info("Continuing because {} has [{}]: {}", KEY, risk.name(), risk.description());
            } else {
                refusals.add(describeWithAcceptance(risk));
            }
        }
        if (refusals.size() == 1) {
            throw new IllegalStateException(refusals.get(0));
        } else if (!refusals.isEmpty()) {
            throw new IllegalStateException("this setup is unsafe for " + refusals.size() + " reasons:"
                    + refusals.stream().map(refusal -> "\n- " + refusal).collect(Collectors.joining()));
        }
    }

    static String describeWithAcceptance(Risk risk) {
        return risk.name().isEmpty()
                ? risk.description()
                : risk.description() + ". To accept that, add \"" + risk.name() + "\" to " + KEY;
    }
}
