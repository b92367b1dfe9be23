package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** A score, as the first release defined it. */
final class Score extends EventSourcedEntity<Score, Long, Score.Scored> {
    record Add(String writer, long number) implements Request<Score, Long> {}

    record Get() implements Request<Score, Long> {}

    record Scored(String writer, long number) {
        String key() {
            return writer + "/" + number;
        }
    }

    Score() {
        super(0L);
        on(Add.class, add -> persist(new Scored(add.writer(), add.number())).thenReply(total -> total));
        on(Get.class, get -> reply(state()));
    }

    @Override
    protected Long apply(Long total, Scored event) {
        return total + 1;
    }
}
