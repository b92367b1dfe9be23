package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** An entity that counts its pages. {@code Burn} erases it. */
final class Diary extends EventSourcedEntity<Diary, Long, Diary.Written> {
    sealed interface Command<R> extends Request<Diary, R> permits Write, Count, Burn {}

    record Write(String page) implements Command<Long> {}

    record Count() implements Command<Long> {}

    record Burn() implements Command<Void> {}

    record Written(String page) {}

    Diary() {
        super(0L);
        on(Write.class, write -> persist(new Written(write.page())).thenReply(pages -> pages));
        on(Count.class, count -> reply(state()));
        on(Burn.class, burn -> forget().thenDone());
    }

    @Override
    protected Long apply(Long pages, Written page) {
        return pages + 1;
    }
}
