using k8s;
using YamlDotNet.Serialization;

namespace Operator.Tests;

static class Yaml
{
    /// <summary>Deserializes one YAML document by converting it to JSON first, as the API server does.</summary>
    public static T Read<T>(string yaml)
    {
        var value = new DeserializerBuilder()
            .WithAttemptingUnquotedStringTypeDeserialization()
            .Build()
            .Deserialize<object>(yaml);
        return KubernetesJson.Deserialize<T>(new SerializerBuilder().JsonCompatible().Build().Serialize(value));
    }
}
