namespace Chaos.Tests;

/// <summary>
/// One network namespace per host, connected by a bridge. The bridge has its own namespace, so that the machine's
/// firewall does not apply. Faults affect only the traffic between hosts, so clients reach both sides of a partition.
/// </summary>
sealed class Network : IAsyncDisposable
{
    readonly int subnet;
    readonly int size;

    Network(int subnet, int size) => (this.subnet, this.size) = (subnet, size);

    string Switch => $"chaos{subnet}";

    public static async Task<Network> CreateAsync(int size)
    {
        // Creating a namespace fails if it exists, which reserves the subnet among concurrent runs.
        var subnet = Enumerable.Range(1, 250).First(n => Shell.Run("ip", "netns", "add", $"chaos{n}").ExitCode == 0);
        var network = new Network(subnet, size);
        await network.ConnectAsync();
        return network;
    }

    /// <summary>Returns an address in the range that RFC 2544 reserves for tests.</summary>
    public string AddressOf(int host) => $"198.18.{subnet}.{10 + host}";

    /// <summary>Returns the option of nsenter. Unlike `ip netns exec`, it keeps no other disks mounted.</summary>
    public string EnterOption(int host) => $"--net=/run/netns/{NamespaceOf(host)}";

    /// <summary>Applies an iptables target, such as "-j DROP", to the packets from one host to another.</summary>
    public Task FilterAsync(int from, int to, string rule) =>
        Script.RunAsync($"nsenter {EnterOption(to)} iptables -w -A INPUT -p tcp -s {AddressOf(from)} {rule}");

    public async Task HealAsync()
    {
        for (var host = 0; host < size; host++)
            await Script.RunAsync($"nsenter {EnterOption(host)} iptables -w -F INPUT");
    }

    public async ValueTask DisposeAsync()
    {
        for (var host = 0; host < size; host++)
            await Script.RunAsync($"ip netns delete {NamespaceOf(host)}");
        await Script.RunAsync($"ip link delete {Switch}; ip netns delete {Switch}");
    }

    string NamespaceOf(int host) => $"{Switch}-{host}";

    async Task ConnectAsync()
    {
        await Script.RunAsync(
            $"""
            ip -n {Switch} link add name switch up type bridge
            ip link add {Switch} up type veth peer name clients netns {Switch}
            ip -n {Switch} link set clients master switch up
            ip address add 198.18.{subnet}.1/24 dev {Switch}
            """
        );
        for (var host = 0; host < size; host++)
            await Script.RunAsync(
                $"""
                ip netns add {NamespaceOf(host)}
                ip -n {NamespaceOf(host)} link add eth0 up type veth peer name port{host} netns {Switch}
                ip -n {Switch} link set port{host} master switch up
                ip -n {NamespaceOf(host)} address add {AddressOf(host)}/24 dev eth0
                ip -n {NamespaceOf(host)} link set lo up
                """
            );
    }
}
