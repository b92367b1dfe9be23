package dev.muster.samples.library

import dev.muster.sharding.Request
import dev.muster.sharding.Workflow
import java.time.Duration

/** A workflow that lends a book ordered online, and returns it unless the member collects it within three days. */
class Pickup : Workflow<Pickup, Pickup.Plan>() {
    data class Plan(val book: String, val member: MemberId, val desk: Int? = null)

    data class Collected(val desk: Int) : Request<Pickup, Void>

    init {
        step("lend") { ask(Book::class.java, it.book, Book.Lend(it.member)) }
            .undo { ask(Book::class.java, it.book, Book.Return) }
        waitFor("collect", Collected::class.java)
            .within(Duration.ofDays(3))
            .keep { plan, collected -> plan.copy(desk = collected.desk) }
        step("confirm") {
            ask(Member::class.java, it.member.value, Member.Notify("${it.book} was collected at desk ${it.desk}"))
        }
    }
}
