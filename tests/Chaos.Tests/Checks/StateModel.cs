using Store.Protocol.Tenants;

namespace Chaos.Tests;

/// <summary>
/// Derives the <see cref="Facts"/> at a revision from the calls. They change without a revision of their own, and a
/// call can have an unknown outcome, so a fact is required, forbidden or neither.
/// </summary>
sealed class StateModel
{
    readonly Sightings sightings;
    readonly ILookup<string, Call> removals;
    readonly Dictionary<string, (List<Call> Creations, string[] Owners)> facts;

    public StateModel(History history, Sightings sightings)
    {
        this.sightings = sightings;
        var calls = history.Calls.Where(call => call.Outcome != Outcome.Rejected).ToList();
        removals = calls.Where(call => Removed(call) is not null).ToLookup(call => Removed(call)!);
        facts = calls
            .SelectMany(Created, (call, created) => (Call: call, created.Fact, created.Owners))
            .GroupBy(each => each.Fact)
            .ToDictionary(fact => fact.Key, fact => (fact.Select(each => each.Call).ToList(), fact.First().Owners));
    }

    /// <summary>Returns the facts that held from the first revision through the last.</summary>
    public IEnumerable<string> Required(long first, long last) =>
        from fact in facts
        where fact.Value.Creations.Exists(call => Precedes(call, first) && !MayExpire(call))
        where !RemovalsOf(fact.Key).Any(call => MayPrecede(call, last))
        select fact.Key;

    /// <summary>Returns whether a fact may have held at some time from the first revision through the last.</summary>
    public bool Allows(string fact, long first, long last) =>
        facts.GetValueOrDefault(fact).Creations is { } creations
        && creations.Exists(creation =>
            MayPrecede(creation, last)
            && !RemovalsOf(fact)
                .Any(removal =>
                    creation.Response is not null && creation.End < removal.Start && Precedes(removal, first)
                )
        );

    static bool Precedes(Call call, long revision) => call.Revision > 0 && call.Revision < revision;

    static bool MayExpire(Call call) => call.Request is LeaseGrantRequest { TTL: < Facts.LongTtl };

    bool MayPrecede(Call call, long revision) => call.Start < sightings.FirstSeen(revision + 1);

    IEnumerable<Call> RemovalsOf(string fact) => facts[fact].Owners.Append(fact).SelectMany(owner => removals[owner]);

    static string LeaseId(long id) => $"lease {id}";

    /// <summary>Returns the facts that a call creates, each with the things whose removal also ends it.</summary>
    static IEnumerable<(string Fact, string[] Owners)> Created(Call call) =>
        call.Request switch
        {
            AuthEnableRequest => [(Facts.AuthEnabled, [])],
            AuthUserAddRequest add => [(Facts.User(add.Name), [])],
            AuthRoleAddRequest add => [(Facts.Role(add.Name), [])],
            // The first grant of the backup role creates it.
            AuthUserGrantRoleRequest grant =>
            [
                (Facts.Grant(grant.User, grant.Role), [Facts.User(grant.User), Facts.Role(grant.Role)]),
                .. grant.Role == Users.AgentRole ? [(Facts.Role(grant.Role), [])] : Array.Empty<(string, string[])>(),
            ],
            AuthRoleGrantPermissionRequest grant =>
            [
                (Facts.Permission(grant.Name, grant.Perm), [Facts.Role(grant.Name)]),
            ],
            LeaseGrantRequest grant =>
            [
                (Facts.Lease(call.Keyspace, grant.ID, grant.TTL), [LeaseId(grant.ID), Facts.Tenant(call.Keyspace)]),
            ],
            TenantCreateRequest { Name: var tenant, Users: [var user] } =>
            [
                (Facts.Tenant(tenant), []),
                (Facts.User(user), []),
                (Facts.TenantUser(tenant, user), [Facts.Tenant(tenant), Facts.User(user)]),
            ],
            _ => [],
        };

    static string? Removed(Call call) =>
        call.Request switch
        {
            AuthUserDeleteRequest delete => Facts.User(delete.Name),
            AuthRoleDeleteRequest delete => Facts.Role(delete.Role),
            AuthUserRevokeRoleRequest revoke => Facts.Grant(revoke.Name, revoke.Role),
            LeaseRevokeRequest revoke => LeaseId(revoke.ID),
            TenantDeleteRequest delete => Facts.Tenant(delete.Name),
            _ => null,
        };
}
