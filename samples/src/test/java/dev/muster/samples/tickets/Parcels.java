package dev.muster.samples.tickets;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Two releases of one entity type. The next one adds fields, enum constants and a subtype to its replies. */
@SuppressWarnings("SameNameButDifferent") // Both releases must have the same wire names.
final class Parcels {
    private Parcels() {}

    public static final class First {
        public static final class Parcel extends DurableEntity<Parcel, Long> {
            public enum Stage {
                PACKED,
                SENT
            }

            public sealed interface Place permits Door, Locker, Depot {}

            public record Door(String street) implements Place {}

            public record Locker(int number) implements Place {}

            public enum Depot implements Place {
                NORTH
            }

            public record Status(
                    long scans,
                    Stage stage,
                    List<Stage> history,
                    Map<Stage, Integer> hours,
                    List<Place> route,
                    Place target,
                    Optional<Place> origin,
                    Optional<Stage> next) {}

            public record Scan(Stage stage, Place place) implements Request<Parcel, Status> {}

            public record Locate() implements Request<Parcel, Place> {}

            public Parcel() {
                super(0L);
                on(Scan.class, scan -> reject("this release only supplies the document"));
                on(Locate.class, locate -> reply(Depot.NORTH));
            }
        }
    }

    public static final class Next {
        public static final class Parcel extends DurableEntity<Parcel, Long> {
            public enum Stage {
                PACKED,
                SENT,
                LOST
            }

            public sealed interface Place permits Door, Locker, Depot, Neighbor {}

            public record Door(String street, Optional<String> floor) implements Place {}

            public record Locker(int number) implements Place {}

            public record Neighbor(String name, List<String> street) implements Place {}

            public enum Depot implements Place {
                NORTH,
                SOUTH
            }

            public record Status(
                    long scans,
                    Stage stage,
                    List<Stage> history,
                    Map<Stage, Integer> hours,
                    List<Place> route,
                    Place target,
                    Optional<Place> origin,
                    Optional<Stage> next,
                    String carrier,
                    List<Locker> nearby,
                    Optional<String> note) {}

            public record Scan(Stage stage, Place place) implements Request<Parcel, Status> {}

            public record Locate() implements Request<Parcel, Place> {}

            private static final Place NEIGHBOR = new Neighbor("Ann", List.of("Elm"));

            public Parcel() {
                super(0L);
                on(Scan.class, scan -> save(state() + 1).thenReply(scans -> describe(scans, scan)));
                on(Locate.class, locate -> state() == 0 ? reject("not scanned yet") : reply(NEIGHBOR));
            }

            private static Status describe(long scans, Scan scan) {
                return new Status(
                        scans,
                        Stage.LOST,
                        List.of(scan.stage(), Stage.LOST),
                        Map.of(Stage.LOST, 3),
                        List.of(scan.place(), new Door("Oak", Optional.of("2")), Depot.SOUTH, NEIGHBOR),
                        NEIGHBOR,
                        Optional.empty(),
                        Optional.of(Stage.LOST),
                        "post",
                        List.of(new Locker(1)),
                        Optional.empty());
            }
        }
    }
}
