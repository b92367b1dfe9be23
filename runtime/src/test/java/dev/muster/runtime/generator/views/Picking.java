package dev.muster.runtime.generator.views;

import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.stream.IntStream;

/** A workflow whose plan changes with each item. Item 0 is slow, so a large fan-out rests while it has patches. */
final class Picking extends Workflow<Picking, Picking.Plan> {
    static final Duration SLOW_ITEM = Duration.ofHours(2);

    record Plan(int stamp, int items, int picked) {}

    Picking() {
        forEach(
                        "pick",
                        plan -> IntStream.range(0, plan.items()).boxed().toList(),
                        String::valueOf,
                        (Plan plan, Integer item) -> pause(item == 0 ? SLOW_ITEM : Duration.ofMillis(300L * item)))
                .concurrency(5)
                .keep((plan, item, nothing) -> new Plan(plan.stamp(), plan.items(), plan.picked() + 1));
    }
}
