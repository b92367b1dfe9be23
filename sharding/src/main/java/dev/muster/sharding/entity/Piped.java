package dev.muster.sharding.entity;

import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.observation.Activity;
import dev.muster.sharding.observation.Step.Result;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A pipe's request, the instance that began the pipe, and its trace context. */
record Piped(EntityInstance from, Supplier<Object> request, String trace) {
    /** Begins a pipe, whose request goes to the mailbox of the entity from whichever thread has it. */
    static void begin(Output.Pipe pipe, EntityInstance from, Activation to, ShardingTallies tallies) {
        Activity wait = from.watched().pipes();
        Consumer<Supplier<Object>> home = request -> {
            if (wait != null) {
                wait.end(Result.SUCCESS, null);
            }
            if (!to.tell(new Piped(from, request, Activity.contextOf(wait)))) {
                tallies.undelivered.increment();
            }
        };
        Watched.of(wait).run(() -> {
            pipe.source().accept(home); // a workflow calls its service here
            return home;
        });
    }

    /** Has the entity handle the request. What an entity has begun before it was erased must not come to the one that has its id now. */
    void deliver(EntityInstance to, Activation entity, ShardingTallies tallies) {
        if (from.isForgotten) {
            tallies.undelivered.increment();
        } else if (to.mayAct()) {
            to.react(this, to.decide(Piped.class, trace, () -> to.behavior().receivePiped(request)));
        } else {
            entity.later(Admission.PAUSE, this);
        }
    }
}
