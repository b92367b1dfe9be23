package dev.muster.runtime.config;

import com.typesafe.config.Config;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.risk.AcceptedRisks;
import dev.muster.membership.risk.Risk;
import java.util.ArrayList;
import java.util.List;

/** What the checks of one start have found in its settings, so that all refusals are reported together. */
public final class Findings {
    private final List<Risk> risks = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    public void refuse(Risk risk) {
        risks.add(risk);
    }

    /** Records something that cannot cause a wrong result, a loss or a leak. */
    public void warn(String warning) {
        warnings.add(warning);
    }

    public List<Risk> risks() {
        return List.copyOf(risks);
    }

    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    /**
     * Logs the warnings.
     *
     * @throws IllegalStateException if {@code merged} does not accept all risks
     */
    public void report(Config merged) {
        warnings.forEach(OneLineLogger.of(Findings.class)::warn);
        AcceptedRisks.of(merged).require(risks);
    }
}
