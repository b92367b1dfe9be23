package dev.muster.entities.behavior;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * What remains to be done for an input whose state has become the entity's state.
 *
 * @param outputs the side effects, followed by the reply
 * @param actions the functions that were given to {@code thenRun}
 * @param state the state after the input, which the actions receive
 */
public record AcceptedWrite(List<BehaviorOutput> outputs, List<Consumer<? super Object>> actions, Object state) {
    public BehaviorOutput reply() {
        return outputs.get(outputs.size() - 1);
    }

    public AcceptedWrite withReply(BehaviorOutput reply) {
        List<BehaviorOutput> replaced = new ArrayList<>(outputs);
        replaced.set(replaced.size() - 1, reply);
        return new AcceptedWrite(replaced, actions, state);
    }
}
