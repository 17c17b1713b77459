using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Store.Protocol.Tenants;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.Api.Tenants;

/// <summary>Builds the API's description of a tenant.</summary>
public static class TenantDescriber
{
    /// <summary>The users of each role. Without this index, describing a tenant would scan all users.</summary>
    static readonly ConditionalWeakTable<ImmutableDictionary<string, AuthUser>, ILookup<string, string>> Holders = [];

    /// <summary>Returns the tenant's definition and usage. The endpoint's private key is never included.</summary>
    public static TenantInfo Describe(StateView view, Tenant tenant, bool withCertificates = true)
    {
        var record = tenant.Record;
        var usage = view.UsageOf(tenant.Id);
        return new()
        {
            Name = tenant.Name,
            Id = tenant.Id,
            Role = tenant.Role,
            Users = { Holders.GetValue(view.Auth.Users, IndexByRole)[tenant.Role].Order(StringComparer.Ordinal) },
            Prefix = tenant.Keys.From,
            IsRoleTenant = tenant.IsRoleTenant,
            Limits = record.Limits ?? new(),
            EffectiveLimits = view.Auth.Tenants.LimitsOf(tenant).ToMessage(),
            Endpoint = record.Endpoint is { ServerNames.Count: > 0 } own ? PublicPart(own, withCertificates) : null,
            State = tenant.State,
            Suspended = tenant.Record.Suspended,
            SuspendedByOwner = tenant.Record.SuspendedByOwner,
            Operation = tenant.IsFenced
                ? new(record.Operation) { ChangedKeys = usage.OperationChanges }
                : record.Operation,
            UsedBytes = usage.Bytes,
            MemoryBytes = usage.ResidentBytes,
            MemoryAllowanceBytes = EffectiveLimits.Encode(view.MemoryAllowanceOf(tenant)),
            DataAllowanceBytes = EffectiveLimits.Encode(view.DataAllowanceOf(tenant)),
            Keys = usage.Keys,
            Leases = usage.Leases,
            HistoryBytes = usage.History.Bytes,
            CompactRevision = Math.Max(0, view.CompactionPoints.HighestIn(tenant.Keys)),
            OldestRevision = Math.Max(record.CreatedRevision, view.HistoryFloors.HighestIn(tenant.Keys)),
            Owner = record.Owner,
            CreatedRevision = record.CreatedRevision,
        };
    }

    static TenantEndpoint PublicPart(TenantEndpoint endpoint, bool withCertificates) =>
        new()
        {
            ServerNames = { endpoint.ServerNames },
            CertificatePem = withCertificates ? endpoint.CertificatePem : ByteString.Empty,
            ClientCaPem = withCertificates ? endpoint.ClientCaPem : ByteString.Empty,
        };

    static ILookup<string, string> IndexByRole(ImmutableDictionary<string, AuthUser> users) =>
        users
            .Values.Where(user => !user.IsRoot)
            .SelectMany(user => user.Roles, (user, role) => (Role: role, user.Name))
            .ToLookup(grant => grant.Role, grant => grant.Name, StringComparer.Ordinal);
}
