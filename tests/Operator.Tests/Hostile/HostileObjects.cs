using System.Text.Json.Nodes;

namespace Operator.Tests;

/// <summary>
/// Provides specs that the operator cannot decode, each with a fragment of the expected status message. Admission
/// rejects most of these specs, but the operator must tolerate them in case the CRD and its validation are replaced.
/// </summary>
static class HostileObjects
{
    public static readonly IReadOnlyList<(string Spec, string Expected)> Specs =
    [
        (
            """{"podTemplate":{"spec":{"volumes":[{"name":"c","emptyDir":{"sizeLimit":"1GB"}}]}}}""",
            "spec.podTemplate.spec.volumes[0].emptyDir.sizeLimit is \"1GB\"; expected a quantity"
        ),
        (
            """
            {"podTemplate":{"spec":{"containers":[
              {"name":"c","image":"c","resources":{"limits":{"cpu":"lots"}}}
            ]}}}
            """,
            "spec.podTemplate.spec.containers[0].resources.limits.cpu is \"lots\""
        ),
        (
            """
            {"podTemplate":{"spec":{"containers":[
              {"name":"c","image":"c","resources":{"limits":{"cpu":"1e900000000"}}}
            ]}}}
            """,
            "spec.podTemplate.spec.containers[0].resources.limits.cpu"
        ),
        ("""{"podTemplate":{"spec":{"volumes":[null]}}}""", "spec.podTemplate.spec.volumes[0] is null"),
        (
            """{"podTemplate":{"spec":{"containers":[{"name":"c","env":[null]}]}}}""",
            "spec.podTemplate.spec.containers[0].env[0] is null"
        ),
        (
            """{"podTemplate":{"spec":{"tolerations":[{"tolerationSeconds":1e99}]}}}""",
            "spec.podTemplate.spec.tolerations[0].tolerationSeconds"
        ),
        (
            """{"podTemplate":{"spec":{"tolerations":"all"}}}""",
            "spec.podTemplate.spec.tolerations is \"all\"; expected a list"
        ),
        (
            """{"podTemplate":{"spec":{"initContainers":[{"name":"c","stdin":"yes"}]}}}""",
            "spec.podTemplate.spec.initContainers[0].stdin is \"yes\"; expected true or false"
        ),
        (
            """
            {"podTemplate":{"spec":{"volumes":[
              {"name":"c","ephemeral":{"volumeClaimTemplate":{"metadata":{"creationTimestamp":"yesterday"},"spec":{}}}}
            ]}}}
            """,
            "creationTimestamp is \"yesterday\"; expected a time"
        ),
        ($$$$"""{"podTemplate":{"spec":{"volumes":[{"name":"c","x":{{{{Nested(500)}}}}}]}}}""", "32 levels"),
        (
            $$$$"""
            {"podTemplate":{"spec":{"containers":[
              {"name":"store","env":[{"name":"A","value":"{{{{new string((char)97, 1_000_000)}}}}"}]}
            ]}}}
            """,
            "64 KiB"
        ),
        ("""{"storage":{"size":"1e4000000"}}""", "spec.storage.size"),
        ("""{"storage":{"size":"99999999999E"}}""", "spec.storage.size"),
        ("""{"storage":{"size":1e400}}""", "spec.storage.size"),
        ("""{"replicas":1e30}""", "spec.replicas is 1e30"),
        (
            """{"backup":{"target":{"volume":{"claimName":"c"}},"recoveryPointSeconds":9999999999}}""",
            "spec.backup.recoveryPointSeconds"
        ),
        ("""{"resources":{"requests":{"cpu":"1e99"}}}""", "spec.resources.requests.cpu"),
        ("7", "spec is 7"),
    ];

    public static JsonNode Spec(string text) => JsonNode.Parse(text, documentOptions: new() { MaxDepth = 10_000 })!;

    static string Nested(int levels) =>
        string.Concat(Enumerable.Repeat("{\"a\":", levels)) + "1" + new string('}', levels);
}
