using Store.Protocol.History;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

static class ActivityFilter
{
    public static bool Lists(this ActivityRequest request, GroupType type) =>
        type switch
        {
            GroupType.Heartbeats => request.WithHeartbeats && !request.DeletionsOnly,
            GroupType.Writes => !request.DeletionsOnly,
            _ => true,
        };
}
