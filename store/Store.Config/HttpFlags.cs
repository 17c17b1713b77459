using Store.Rpc.Http;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the HTTP flags for the JSON gateway, CORS origins and allowed host names.</summary>
static class HttpFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            "cors",
            "*",
            "Origins allowed to make cross-origin HTTP requests: a comma-separated list, or '*'. If the flag is not"
                + " set, only same-origin requests are allowed."
        ),
        Text("host-whitelist", "*", "Host names accepted in plaintext HTTP requests: a comma-separated list, or '*'."),
        Boolean("enable-grpc-gateway", "true", "Serve the JSON gateway at /v3/."),
    ];

    public static HttpOptions Read(FlagValues flags) =>
        new()
        {
            Gateway = flags["enable-grpc-gateway"].Boolean,
            Origins = flags["cors"].List,
            HasExplicitOrigins = flags["cors"].IsSet,
            Hosts = flags["host-whitelist"].List,
            HasExplicitHosts = flags["host-whitelist"].IsSet,
        };
}
