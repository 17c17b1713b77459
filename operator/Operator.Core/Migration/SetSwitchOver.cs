using Operator.Core.Model;

namespace Operator.Core.Migration;

/// <summary>
/// Requests the switchover from a migrating pod, or withdraws the request if the switchover has not started.
/// </summary>
public sealed record SetSwitchOver(string Pod, string Uid, bool SwitchOver)
    : Step(SwitchOver ? "switching over from etcd" : "replicating from etcd");
