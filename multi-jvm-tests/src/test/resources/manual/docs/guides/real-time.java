final class Room extends Entity<Room> {}

final class Matchmaker extends Entity<Matchmaker> {}

final class Ranking extends Entity<Ranking> {
    record Reset() implements Request<Ranking, Void> {}
}
