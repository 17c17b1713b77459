using Store.Rpc.Http;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>The flags of plain HTTP: gateway, origins, host names.</summary>
static class HttpFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            "cors",
            "*",
            "Origins whose pages may call over HTTP: a list, or '*'. If not given, only pages of the store's own may."
        ),
        Text("host-whitelist", "*", "Host names accepted in cleartext HTTP requests: a list, or '*'."),
        Boolean("enable-grpc-gateway", "true", "Serve the JSON gateway at /v3/."),
    ];

    public static HttpOptions Read(FlagValues flags) =>
        new()
        {
            Gateway = flags["enable-grpc-gateway"].Boolean,
            Origins = flags["cors"].List,
            OriginsAreGiven = flags["cors"].IsSet,
            Hosts = flags["host-whitelist"].List,
            HostsAreGiven = flags["host-whitelist"].IsSet,
        };
}
