namespace EndToEnd.Tests;

/// <summary>
/// Gives an ExternalName Service a cluster IP that follows it, because the test cluster's DNS server does not support
/// such Services. As with DNS, a change affects only new connections.
/// </summary>
sealed class ExternalNameForwarder : IAsyncDisposable
{
    const string Name = "forwarder";

    readonly CancellationTokenSource stop = new();
    readonly (string Name, string Namespace) alias;
    Task following = Task.CompletedTask;
    string? target;

    ExternalNameForwarder(string host) => alias = (host.Split('.')[0], host.Split('.')[1]);

    public string Address { get; private set; } = "";

    /// <param name="host">The DNS name of the ExternalName Service, such as shop.shop.svc.</param>
    public static async Task<ExternalNameForwarder> StartAsync(string host)
    {
        var forwarder = new ExternalNameForwarder(host);
        await forwarder.UpdateAsync();
        forwarder.Address = await ServiceAddress.ResolveAsync($"{Name}.{forwarder.alias.Namespace}");
        forwarder.following = forwarder.FollowAsync();
        return forwarder;
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await following;
        stop.Dispose();
    }

    async Task FollowAsync()
    {
        using var interval = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (!stop.IsCancellationRequested && await interval.WaitForNextTickAsync(CancellationToken.None))
            await UpdateAsync();
    }

    async Task UpdateAsync()
    {
        var service = await Kubectl.GetAsync("service", alias.Name, "-n", alias.Namespace);
        if (service.GetProperty("spec").GetProperty("externalName").GetString() is not { } name || name == target)
            return;
        var endpoints = await Kubectl.GetAsync("endpoints", name.Split('.')[0], "-n", name.Split('.')[1]);
        var address = endpoints.GetProperty("subsets")[0].GetProperty("addresses")[0].GetProperty("ip").GetString();
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: Service
            metadata: {name: {{Name}}, namespace: {{alias.Namespace}} }
            spec: {ports: [{port: 2379}]}
            ---
            apiVersion: discovery.k8s.io/v1
            kind: EndpointSlice
            metadata:
              name: {{Name}}
              namespace: {{alias.Namespace}}
              labels: {kubernetes.io/service-name: {{Name}} }
            addressType: IPv4
            ports: [{name: "", port: 2379}]
            endpoints: [{addresses: [{{address}}]}]
            """
        );
        target = name;
    }
}
