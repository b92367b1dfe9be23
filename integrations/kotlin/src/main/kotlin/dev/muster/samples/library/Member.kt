package dev.muster.samples.library

import dev.muster.sharding.DurableEntity
import dev.muster.sharding.Request

/** A library member. The entity keeps the member's ten most recent notices. */
class Member : DurableEntity<Member, Member.Inbox>(Inbox()) {
    data class Inbox(val notices: List<String> = emptyList())

    data class Notify(val text: String) : Request<Member, Unit>

    data object GetNotices : Request<Member, List<String>>

    init {
        on(Notify::class.java) { save(Inbox((state().notices + it.text).takeLast(10))).thenReply {} }
        on(GetNotices::class.java) { reply(state().notices) }
    }
}
