using System.CommandLine;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Links;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;

namespace Store.Cli.Tenants;

/// <summary>An invocation of a <c>store tenant</c> command.</summary>
sealed record TenantInvocation(ParseResult Parsed, MemberConnection Connection) : Invocation(Parsed, Connection)
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>How long <see cref="WaitAsync"/> tolerates a member that is restarting or has no leader.</summary>
    static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(30);

    public string Name => Parsed.GetRequiredValue(TenantCommands.Name);

    /// <summary>Calls a unary method of the tenant service.</summary>
    /// <exception cref="ClientException">The call failed.</exception>
    public Task<T> CallAsync<T>(Func<TenantService.TenantServiceClient, CallOptions, AsyncUnaryCall<T>> call) =>
        Connection.Member.CallAsync(
            (channel, options) => call(new(channel), options),
            RequestTimeout,
            CancellationToken.None
        );

    public Task<TenantResponse> GetAsync() =>
        CallAsync((tenants, options) => tenants.GetAsync(new() { Name = Name }, options));

    /// <summary>Returns the tenant, or <c>null</c> if it does not exist.</summary>
    public async Task<TenantInfo?> FindAsync()
    {
        try
        {
            return (await GetAsync()).Tenant;
        }
        catch (ClientException e) when (e.Code == StatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the link of a tenant that is moving to this cluster. After a failover, a tenant in that state has none.
    /// </summary>
    public async Task<LinkStatus?> FindMoveAsync(TenantInfo? tenant)
    {
        var links = new LinkClient(this, Name);
        return tenant?.State == TenantState.Receiving ? links.LinkIn(await links.StatusAsync()) : null;
    }

    /// <summary>Names the remedy if a move prevents an operation, which the member's error cannot do.</summary>
    public async Task RejectIfMovingAsync(TenantInfo? tenant)
    {
        var name = ControlCharacters.Escape(Name);
        if (tenant?.State == TenantState.Moved)
            throw new ConfigurationException(
                $"tenant {name} has moved to another cluster; run the command there, or see 'store tenant"
                    + $" unfence --help'"
            );
        if (await FindMoveAsync(tenant) is not null)
            throw new ConfigurationException(
                $"tenant {name} is moving to this cluster; first add --promote or --cancel to:"
                    + $" {Commands.Tenant("move", Name)}"
            );
    }

    /// <summary>Polls the tenant until an operation is done. Returns <c>null</c> if the tenant is gone.</summary>
    public async Task<TenantInfo?> WaitAsync(Func<TenantInfo, bool> isDone)
    {
        for (var lastResponse = DateTime.UtcNow; ; await Task.Delay(PollInterval))
        {
            try
            {
                if ((await GetAsync()).Tenant is var tenant && isDone(tenant))
                    return tenant;
                lastResponse = DateTime.UtcNow;
            }
            catch (ClientException exception) when (exception.Code == StatusCode.NotFound)
            {
                return null;
            }
            catch (ClientException exception)
                when (exception.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                if (DateTime.UtcNow - lastResponse > MaxOutage)
                    throw new ConfigurationException(
                        "the member is unavailable, but the operation continues; check it with:"
                            + $" {Commands.Tenant("show", Name)}"
                    );
            }
        }
    }

    /// <summary>Prints a warning if the tenants' quotas add up to more than the cluster's quota.</summary>
    public async Task WarnIfOvercommittedAsync()
    {
        var list = await CallAsync((tenants, options) => tenants.ListAsync(new() { Limit = 1 }, options));
        if (TenantFormat.IsOvercommitted(list))
            await Error.WriteLineAsync("warning: " + TenantFormat.Commitment(list));
    }

    public async Task WarnIfManagedAsync(TenantInfo tenant)
    {
        if (tenant.Owner.Length > 0)
            await Error.WriteLineAsync(
                $"warning: the tenant is managed by {ControlCharacters.Escape(tenant.Owner)}, which may undo this"
                    + $" change"
            );
    }
}
