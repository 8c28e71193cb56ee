package io.millrace.broker.group;

import io.millrace.broker.group.state.GroupAction;

/** A member that ignores its coordinator. */
final class SilentMember implements MemberListener {
    @Override
    public void deliver(GroupAction.Message message) {}

    @Override
    public void next() {}

    @Override
    public void end() {}

    @Override
    public void moved() {}
}
