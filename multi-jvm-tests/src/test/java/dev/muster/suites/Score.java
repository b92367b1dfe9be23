package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;

/**
 * Counts its events, each of which names the write that caused it. Compared with the first release, {@code
 * src/test/releases/score-1}, the event has a new version.
 */
final class Score extends EventSourcedEntity<Score, Long, Score.Scored> {
    record Add(String writer, long number) implements Request<Score, Long> {}

    record Get() implements Request<Score, Long> {}

    @Wire(version = 2)
    record Scored(String key) {}

    @Wire("Scored")
    record FirstScored(String writer, long number) {}

    Score() {
        super(0L);
        upcast(FirstScored.class, first -> new Scored(keyOf(first.writer(), first.number())));
        downcast(Scored.class, FirstScored.class, scored -> {
            int slash = scored.key().indexOf('/');
            return new FirstScored(
                    scored.key().substring(0, slash),
                    Long.parseLong(scored.key().substring(slash + 1)));
        });
        on(
                Add.class,
                add -> persist(new Scored(keyOf(add.writer(), add.number()))).thenReply(total -> total));
        on(Get.class, get -> reply(state()));
    }

    private static String keyOf(String writer, long number) {
        return writer + "/" + number;
    }

    @Override
    protected Long apply(Long total, Scored event) {
        return total + 1;
    }
}
