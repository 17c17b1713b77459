using Microsoft.Extensions.Logging;
using Store.Net.Certificates;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;
using Store.Telemetry.Throttling;
using Store.Tls;

namespace Store.Rpc.Security;

/// <summary>
/// Selects a tenant's TLS identity by server name. Certificates are parsed on first use, and again after the tenant's
/// endpoint has changed. This class is thread-safe.
/// </summary>
/// <param name="findTenant">Returns the tenant that currently has a server name.</param>
/// <param name="capacity">The number of parsed endpoints to keep. The endpoint that was added first is evicted.</param>
public sealed partial class TenantEndpoints(Func<string, Tenant?> findTenant, ILogger logger, int capacity = 512)
{
    readonly Lock gate = new();
    readonly OrderedDictionary<uint, (TenantEndpoint Source, Lazy<VirtualHost> Host)> parsed = [];
    readonly TokenBucket warnings = TokenBucket.ForLogLines(TimeProvider.System);

    /// <summary>Returns the identity for a server name, or <c>null</c> if the name belongs to no tenant.</summary>
    public VirtualHost? Find(string serverName) => findTenant(serverName) is { } tenant ? HostOf(tenant) : null;

    /// <summary>Returns a tenant's identity, which has no certificates if the tenant has no endpoint.</summary>
    public VirtualHost HostOf(Tenant tenant)
    {
        if (tenant.Record.Endpoint is not { ServerNames.Count: > 0 } endpoint)
            return new VirtualHost(tenant.Id, Material: null);
        Lazy<VirtualHost> host;
        lock (gate)
        {
            if (!parsed.TryGetValue(tenant.Id, out var entry) || !entry.Source.Equals(endpoint))
                parsed[tenant.Id] = entry = (endpoint, new(() => new(tenant.Id, Parse(tenant.Name, endpoint))));
            if (parsed.Count > capacity)
                parsed.RemoveAt(0);
            host = entry.Host;
        }
        return host.Value;
    }

    TlsMaterial? Parse(string tenant, TenantEndpoint endpoint)
    {
        try
        {
            return TlsMaterial.FromPem(endpoint.CertificatePem.Span, endpoint.KeyPem.Span, endpoint.ClientCaPem.Span);
        }
        catch (PemException exception)
        {
            if (warnings.TryAcquire())
                LogInvalidEndpoint(logger, tenant, exception.Message);
            return null;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "tenant endpoint is invalid; its connections are rejected until the tenant is updated"
    )]
    static partial void LogInvalidEndpoint(ILogger logger, string tenant, string reason);
}
