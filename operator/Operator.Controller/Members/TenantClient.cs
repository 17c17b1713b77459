using Google.Protobuf;
using Grpc.Core;
using Operator.Api;
using Operator.Controller.Errors;
using Operator.Core.Tenants;
using Store.Protocol.Tenants;

namespace Operator.Controller.Members;

/// <summary>Manages tenants through one member.</summary>
sealed class TenantClient(MemberSession member)
{
    /// <summary>The maximum size of a response, in bytes. It is enough for a list of about 8,000 tenants.</summary>
    public const int MaxResponseBytes = 4 << 20;

    public UserClient Users => new(member);

    /// <summary>Returns the tenant or an error. Both are <c>null</c> if the tenant does not exist.</summary>
    public Task<(TenantRecord? Tenant, MemberError? Error)> GetAsync(string name) =>
        member.TryAsync<(TenantRecord?, MemberError?)>(
            async () => (Read((await member.Tenants.GetAsync(new() { Name = name }, member.LongTimeout)).Tenant), null),
            error => (null, error.Code == StatusCode.NotFound ? null : error)
        );

    /// <summary>Returns the summary and the tenants, or <c>null</c> if the member does not respond.</summary>
    public Task<(TenantsObservation Summary, IReadOnlyList<TenantRecord> Tenants)?> ListAsync() =>
        member.TryAsync<(TenantsObservation, IReadOnlyList<TenantRecord>)?>(
            async () =>
            {
                var list = await member.Tenants.ListAsync(new(), member.ShortTimeout);
                var settings = new ClusterSettings(list.Settings.RoleTenants, Read(list.ConfiguredDefaultLimits));
                var summary = new TenantsObservation(settings, Read(list.Settings.DefaultLimits))
                {
                    Count = list.Tenants.Count,
                    CommittedBytes = list.CommittedBytes,
                    ClusterQuotaBytes = list.ClusterQuotaBytes,
                };
                return (summary, [.. list.Tenants.Select(Read)]);
            },
            _ => null
        );

    public Task<ReconcileError?> ConfigureAsync(ClusterSettings settings)
    {
        var changed = new TenantSettings
        {
            RoleTenants = settings.RoleTenants,
            DefaultLimits = Write(settings.Defaults),
        };
        return member.ChangeAsync(async () =>
            await member.Tenants.ConfigureAsync(new() { Settings = changed }, member.LongTimeout)
        );
    }

    public Task<ReconcileError?> SaveAsync(string name, TenantStep.Save step)
    {
        var endpoint = new TenantEndpoint
        {
            ServerNames = { step.Tls.ServerNames.Split(' ') },
            CertificatePem = ByteString.CopyFromUtf8(step.Tls.CertificatePem),
            KeyPem = ByteString.CopyFromUtf8(step.KeyPem),
            ClientCaPem = ByteString.CopyFromUtf8(step.Tls.ClientCAPem),
        };
        var limits = Write(step.Limits);
        return member.ChangeAsync(async () =>
            await (
                step.IsNew
                    ? member.Tenants.CreateAsync(
                        new()
                        {
                            Name = name,
                            Limits = limits,
                            Endpoint = endpoint,
                            Owner = StoreTenant.StoreOwner,
                        },
                        member.LongTimeout
                    )
                    : member.Tenants.UpdateAsync(
                        new()
                        {
                            Name = name,
                            Limits = limits,
                            Endpoint = endpoint,
                        },
                        member.LongTimeout
                    )
            )
        );
    }

    /// <summary>Assigns an existing user to the tenant.</summary>
    public Task<ReconcileError?> AssignAsync(string name, string user) =>
        member.ChangeAsync(async () =>
            await member.Tenants.UpdateAsync(new() { Name = name, AddUsers = { user } }, member.LongTimeout)
        );

    /// <summary>Starts to delete the tenant with all of its data.</summary>
    public Task<ReconcileError?> DeleteAsync(string name) =>
        member.ChangeAsync(async () =>
            await member.Tenants.DeleteAsync(new() { Name = name, WithData = true }, member.LongTimeout)
        );

    static TenantRecord Read(TenantInfo tenant) =>
        new(tenant.Name, tenant.Owner)
        {
            Id = tenant.Id,
            Phase = tenant.State switch
            {
                TenantState.Restoring => TenantPhase.Restoring,
                TenantState.Importing => TenantPhase.Importing,
                TenantState.Deleting => TenantPhase.Deleting,
                _ => TenantPhase.Active,
            },
            Users = tenant.Users,
            Limits = Read(tenant.Limits),
            EffectiveQuota = tenant.EffectiveLimits?.QuotaBytes ?? 0,
            Tls = Read(tenant.Endpoint ?? new()),
            UsedBytes = tenant.UsedBytes,
            Keys = tenant.Keys,
            Leases = tenant.Leases,
        };

    static TenantTls Read(TenantEndpoint endpoint) =>
        new(
            TenantTls.Join(endpoint.ServerNames),
            endpoint.CertificatePem.ToStringUtf8(),
            endpoint.ClientCaPem.ToStringUtf8()
        );

    static LimitValues Read(TenantLimits? limits) =>
        limits is null
            ? new()
            : new(
                limits.QuotaBytes,
                limits.MaxLeases,
                limits.MaxWatches,
                limits.MaxConnections,
                limits.WriteBytesPerSecond
            );

    /// <summary>Sets every field, so that a limit that was removed from the spec returns to its default.</summary>
    static TenantLimits Write(LimitValues limits) =>
        new()
        {
            QuotaBytes = limits.QuotaBytes,
            MaxLeases = limits.Leases,
            MaxWatches = limits.Watches,
            MaxConnections = limits.Connections,
            WriteBytesPerSecond = limits.WriteBytesPerSecond,
        };
}
