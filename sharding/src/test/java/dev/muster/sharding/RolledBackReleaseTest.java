package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the old release after a rollback, together with group commit and workflows. */
@SuppressWarnings("SameNameButDifferent") // Each release has its own records of the same names.
@Tag("extended")
class RolledBackReleaseTest {
    static final class Old {
        record Booking(String guest) {}

        record Seats(Map<String, Booking> byName) {}

        record Plan(List<Booking> bookings) {}

        static final class Show extends DurableEntity<Show, Seats> {
            /** An empty guest releases the seat. */
            record Book(String seat, String guest) implements Request<Show, Void> {}

            Show() {
                super(new Seats(Map.of()));
                on(Book.class, book -> {
                    Map<String, Booking> next = new HashMap<>(state().byName());
                    next.compute(
                            book.seat(), (seat, before) -> book.guest().isEmpty() ? null : new Booking(book.guest()));
                    return save(new Seats(next)).thenDone();
                });
            }
        }

        static final class Trip extends Workflow<Trip, Plan> {

            Trip() {
                step("rebook", plan -> pause(Duration.ofSeconds(1)))
                        .keep((plan, none) -> new Plan(List.of(new Booking("bob"))));
            }
        }

        static ClusterKit.Application node() {
            return ClusterKit.application()
                    .entity(Show.class, Show::new, EntitySettings.defaults().withGroupCommit())
                    .entity(Trip.class, Trip::new);
        }
    }

    static final class New {
        record Booking(String guest, String card) {}

        record Seats(Map<String, Booking> byName) {}

        record Plan(List<Booking> bookings) {}

        static final class Show extends DurableEntity<Show, Seats> {
            record Book(String seat, String guest) implements Request<Show, Void> {}

            Show() {
                super(new Seats(Map.of()));
                on(
                        Book.class,
                        book -> save(new Seats(Map.of(book.seat(), new Booking(book.guest(), "visa"))))
                                .thenDone());
            }
        }

        static final class Trip extends Workflow<Trip, Plan> {

            Trip() {
                step("rebook", plan -> pause(Duration.ofSeconds(1)))
                        .keep((plan, none) -> new Plan(List.of(
                                new Booking("bob", plan.bookings().get(0).card()))));
            }
        }

        static ClusterKit.Application node() {
            return ClusterKit.application().entity(Show.class, Show::new).entity(Trip.class, Trip::new);
        }
    }

    @Test
    void only_an_entity_with_a_newer_value_stops() {
        ClusterKit.explore(20, Old::node, app -> {
            app.switchTo(New.node());
            app.entity(New.Show.class, "s").await(new New.Show.Book("A1", "ann"));
            app.switchTo(Old.node());
            EntityRef<Old.Show> show = app.entity(Old.Show.class, "s");

            for (int attempt = 0; attempt < 5; attempt++) {
                assertThatThrownBy(() -> show.await(new Old.Show.Book("A1", "bob")))
                        .isInstanceOf(EntityFailed.class)
                        .hasMessageContaining("a value in the component card of Booking");
            }
            app.entity(Old.Show.class, "other").await(new Old.Show.Book("A1", "bob"));

            app.switchTo(New.node());
            assertThat(((New.Seats) app.state(New.Show.class, "s")).byName())
                    .containsExactly(Map.entry("A1", new New.Booking("ann", "visa")));
        });
    }

    @Test
    void a_workflow_with_a_newer_value_is_listed_as_stuck_until_the_release_returns() {
        try (ClusterKit app = ClusterKit.of(Old.node(), 1)) {
            app.switchTo(New.node());
            app.entity(New.Trip.class, "t")
                    .await(New.Trip.start(new New.Plan(List.of(new New.Booking("ann", "visa")))));
            app.switchTo(Old.node());

            app.advance(Duration.ofHours(1));

            assertThat(app.cluster().runningNodes().stream()
                            .flatMap(node -> node.stuckWorkflows().findByType("Trip", app.now()).values().stream()))
                    .singleElement()
                    .extracting(WorkflowStatus::detail)
                    .asString()
                    .contains("deploy it again");
            app.switchTo(New.node());
            app.advance(Duration.ofHours(1));
            assertThat(app.entity(New.Trip.class, "t")
                            .await(New.Trip.awaitResult())
                            .plan()
                            .bookings())
                    .containsExactly(new New.Booking("bob", "visa"));
        }
    }
}
