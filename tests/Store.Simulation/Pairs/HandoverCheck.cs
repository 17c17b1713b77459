using Google.Protobuf;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.Simulation;

/// <summary>Compares the two clusters at the log entry that completes a planned switchover or a move.</summary>
static class HandoverCheck
{
    public static void CheckCluster(StateMachine source, StateMachine target)
    {
        Require("the role of the source", source.View.Replication.Role, ClusterRole.Fenced);
        Require("the revision", target.View.Revision, source.View.Revision);
        Require("the leases", LeasesOf(target, null), LeasesOf(source, null));
        Require("the users and tenants", AuthOf(target.View), AuthOf(source.View));
    }

    public static void CheckTenant(StateMachine source, StateMachine target)
    {
        var (from, to) = (MoverOf(source), MoverOf(target));
        Require("the state of the tenant at the source", from.State, TenantState.Moved);
        Require("the leases", LeasesOf(target, to), LeasesOf(source, from));
        var (before, after) = (KeysOf(source.View, from), KeysOf(target.View, to));
        Require("the keys", Format(after), Format(before));
        if (before.Zip(after).Any(each => each.Second.ModRevision <= each.First.ModRevision))
            throw new SimulationFailureException("the revision of a moved key went backward");
        // A watch that resumes after the last revision of the source must be canceled, so that its client lists again.
        var (last, point) = (from.Record.Operation.StartRevision, target.View.CompactionPoints.At(to.Keys.From.Span));
        if (last > Revision.Initial.Value && point <= last + 1)
            throw new SimulationFailureException(
                $"a tenant moved at revision {last}, but is compacted only at {point}"
            );

        static string Format(List<KeyValue> keys) =>
            string.Join(' ', keys.Select(each => new KeyValue(each) { ModRevision = 0 }));
    }

    /// <summary>Returns the keys of a tenant as its clients see them, or all keys.</summary>
    public static List<KeyValue> KeysOf(StateView view, Tenant? tenant)
    {
        var (keys, keyspace) = (tenant?.Keys ?? KeySpan.All, tenant?.Keyspace ?? Keyspace.Whole);
        var first = keys.From.IsEmpty ? ByteString.CopyFrom(0) : keys.From;
        return
        [
            .. view.Range(new() { Key = first, RangeEnd = keys.RangeEnd })
                .KeyValues.Select(row => KeyValue.Parser.ParseFrom(row.Span))
                .Select(each => new KeyValue(each)
                {
                    Key = keyspace.ToClient(each.Key),
                    Lease = keyspace.Lease(each.Lease),
                }),
        ];
    }

    static Tenant MoverOf(StateMachine state) => state.View.Auth.Tenants.Find(MoveAdministrator.Name)!;

    static string LeasesOf(StateMachine state, Tenant? tenant) =>
        string.Join(
            ' ',
            state
                .Leases.Where(lease => tenant is null || lease.Tenant == tenant.Id)
                .Select(lease =>
                    (
                        tenant?.Keyspace.Lease(lease.Id.Value) ?? lease.Id.Value,
                        lease.GrantedSeconds,
                        lease.KeyCount,
                        tenant is null ? lease.Tenant : 0
                    )
                )
                .Order()
        );

    static string AuthOf(StateView view) =>
        $"{view.Auth.Revision} {view.Auth.Tenants.Catalog}"
        + string.Concat(
            view.Auth.Users.Keys.Order(StringComparer.Ordinal).Select(name => $" {name}:{view.Auth.TenantOf(name)?.Id}")
        )
        + string.Concat(
            view.Auth.Tenants.All.OrderBy(tenant => tenant.Id)
                .Select(tenant => $" {tenant.Record} {Format(view.UsageOf(tenant.Id))}")
        );

    static string Format(KeyspaceUsage usage) => $"{usage.Keys} keys, {usage.Leases} leases, {usage.Bytes} bytes";

    static void Require<T>(string what, T found, T expected)
    {
        if (!EqualityComparer<T>.Default.Equals(found, expected))
            throw new SimulationFailureException($"at a switchover, {what}: found {found}, expected {expected}");
    }
}
