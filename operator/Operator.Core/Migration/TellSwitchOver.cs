using Operator.Core.Model;

namespace Operator.Core.Migration;

/// <summary>Has a pod that copies an etcd take its place, or goes back on that while it has not begun.</summary>
public sealed record TellSwitchOver(string Pod, string Uid, bool SwitchOver)
    : Step(SwitchOver ? "taking etcd's place" : "following etcd");
