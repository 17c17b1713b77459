using k8s.Models;

namespace Operator.Core.Workload;

/// <summary>Builds an environment variable that exposes a pod field through the downward API.</summary>
static class FieldVariable
{
    public static V1EnvVar Create(string name, string field) =>
        new()
        {
            Name = name,
            ValueFrom = new V1EnvVarSource { FieldRef = new V1ObjectFieldSelector { FieldPath = field } },
        };
}
