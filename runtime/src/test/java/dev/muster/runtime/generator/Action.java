package dev.muster.runtime.generator;

import java.time.Duration;
import java.util.List;

/**
 * What a handler does with an input.
 *
 * @param events the number of events that a write of an event-sourced entity stores
 * @param duration how long the handler blocks
 */
record Action(Outcome outcome, int events, List<FollowUp> followUps, Trouble trouble, Duration duration) {
    static final Action READ = new Action(Outcome.READ, 0, List.of(), Trouble.NONE);
    static final Action WRITE = new Action(Outcome.WRITE, 1, List.of(), Trouble.NONE);

    Action(Outcome outcome, int events, List<FollowUp> followUps, Trouble trouble) {
        this(outcome, events, followUps, trouble, Duration.ZERO);
    }

    enum Outcome {
        WRITE,
        READ,
        REJECT,
        DEFER,
        ERASE
    }

    /** The user code that misbehaves. */
    enum Site {
        HANDLER,
        APPLY,
        REPLY_FUNCTION,
        THEN_RUN,
        /** The handler rejects at first and would accept later, which exposes a rejection that was not final. */
        REJECTION,
        STEP_FUNCTION,
        UNDO_FUNCTION,
        KEEP_FUNCTION
    }

    /** Makes the code at one site misbehave on its first few runs, or until it is repaired. */
    record Trouble(Site site, int times) {
        static final int UNTIL_REPAIRED = Integer.MAX_VALUE;
        static final Trouble NONE = new Trouble(Site.HANDLER, 0);

        boolean strikes(int earlierStrikes, boolean isRepaired) {
            return times == UNTIL_REPAIRED ? !isRepaired : earlierStrikes < times;
        }
    }
}
