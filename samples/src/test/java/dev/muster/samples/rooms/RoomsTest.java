package dev.muster.samples.rooms;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.Presence;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.EntityContext;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityRef;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class RoomsTest {
    @Test
    void questions_change_only_while_somebody_is_present() {
        EntityKit<Room> room = EntityKit.of(Room::new, "lobby");
        Presence.Session session =
                EntityContext.replicatedIn(room).presence("lobby").join("ann", Map.of());
        room.advance(Duration.ofSeconds(50));
        assertThat(((Room.State) room.state()).round()).isEqualTo(2);

        session.close();
        room.advance(Duration.ofHours(1));

        assertThat(((Room.State) room.state()).round()).isEqualTo(2);
    }

    @Test
    void the_first_right_answer_scores_until_the_night_announces_the_winner() {
        ApplicationKit.explore(20, Rooms::nodeBuilder, app -> {
            EntityRef<Room> room = app.entity(Room.class, "lobby");
            EntityRef<Ranking> ranking = app.entity(Ranking.class, Ranking.TODAY);
            room.await(new Room.Say("ann", "12"));
            app.injectFaults();
            room.tell(new Room.Say("bob", "12"));
            app.advance(Duration.ofHours(2));
            app.settle();
            assertThat(ranking.await(new Ranking.Top())).containsExactly(new Ranking.Rank("ann", 1));

            app.injectFaults();
            app.advance(Duration.ofHours(2));
            app.settle();

            assertThat(ranking.await(new Ranking.Top())).isEmpty();
            room.await(new Room.Say("cy", answerTo(room.await(new Room.Show()).question())));
            app.advance(Duration.ofDays(1));
            app.settle();
            assertThat(room.await(new Room.Show()).chat())
                    .filteredOn(line -> line.player().equals("Quizmaster"))
                    .extracting(Room.Line::text)
                    .containsExactly("The winner of the day is ann", "The winner of the day is cy");
        });
    }

    private static String answerTo(String question) {
        String[] factors = question.split(" × ", -1);
        return Integer.toString(Integer.parseInt(factors[0]) * Integer.parseInt(factors[1]));
    }
}
