final class Room extends Entity<Room> {}

final class Matchmaker extends Entity<Matchmaker> {}

final class EndOfDay extends Workflow<EndOfDay, EndOfDay.Plan> {
    record Plan(List<String> best, List<String> rooms) {}
}
