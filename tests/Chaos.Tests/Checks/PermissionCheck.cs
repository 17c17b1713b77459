using Grpc.Core;

namespace Chaos.Tests;

/// <summary>
/// Checks the guest's requests against the grant and the revocation of each gate. A linearizable read must reflect
/// every acknowledged change. A serializable read must reflect those that its member is known to have applied.
/// </summary>
sealed class PermissionCheck(History history)
{
    readonly Dictionary<string, Sightings> members = history
        .Calls.GroupBy(call => call.Member)
        .ToDictionary(member => member.Key, member => new Sightings(member));

    readonly ILookup<string, Call> grants = history
        .Attempts<AuthUserGrantRoleRequest>()
        .ToLookup(each => each.Request.Role, each => each.Call);

    readonly ILookup<string, Call> revocations = history
        .Attempts<AuthUserRevokeRoleRequest>()
        .Select(each => (each.Request.Role, each.Call))
        .Concat(history.Attempts<AuthRoleDeleteRequest>().Select(each => (each.Request.Role, each.Call)))
        .ToLookup(each => each.Role, each => each.Call);

    public Violation? Check(Call call)
    {
        if (call.User != Users.Guest)
            return null;
        if (call.Request is not RangeRequest read)
            return call.Response is null ? null : new(Guarantee.Permissions, call.End, "The guest wrote a key.", call);
        var gate = read.Key.ToStringUtf8();
        var mustAllow = grants[gate].Any(MustReflect) && !revocations[gate].Any(MayReflect);
        var mustDeny = revocations[gate].Any(MustReflect) || !grants[gate].Any(MayReflect);
        if (call.Response is not null ? !mustDeny : !mustAllow || call.Status.StatusCode != StatusCode.PermissionDenied)
            return null;
        Call[] evidence = [.. grants[gate], .. revocations[gate], call];
        return new(Guarantee.Permissions, call.End, $"{call.Member} used outdated permissions.", evidence);

        bool MayReflect(Call change) => change.Start < call.End;

        bool MustReflect(Call change) =>
            change.Response is not null
            && change.End < call.Start
            && (
                call.IsLinearizable
                || change.Member == call.Member
                || members[call.Member].HighestBefore(call.Start)?.Revision > change.Revision
            );
    }
}
