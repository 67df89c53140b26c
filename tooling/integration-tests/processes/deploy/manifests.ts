import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { DEPLOY_DIRECTORY } from './image.ts';

/** A Kubernetes object. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
}

/** An HTTP probe. */
export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: number };
}

/** The fields of our StatefulSet that a kubelet acts on. */
export interface StatefulSetManifest extends Manifest {
  readonly spec: {
    readonly replicas: number;
    readonly serviceName: string;
    readonly template: {
      readonly spec: {
        readonly terminationGracePeriodSeconds: number;
        readonly securityContext: {
          readonly runAsUser: number;
          readonly runAsGroup: number;
          readonly fsGroup: number;
        };
        readonly containers: readonly [Container];
        readonly volumes: readonly {
          readonly name: string;
          readonly secret?: { readonly defaultMode: number };
        }[];
      };
    };
  };
}

export interface Container {
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly env: readonly {
    readonly name: string;
    readonly valueFrom: { readonly fieldRef: { readonly fieldPath: string } };
  }[];
  readonly ports: readonly { readonly containerPort: number }[];
  readonly readinessProbe: Probe;
  readonly livenessProbe: Probe;
  readonly lifecycle: { readonly preStop: { readonly exec: { readonly command: readonly string[] } } };
  readonly resources: { readonly limits: { readonly memory: string } };
  readonly volumeMounts: readonly {
    readonly name: string;
    readonly mountPath: string;
    readonly readOnly?: boolean;
  }[];
}

/** Returns all objects that `kubectl apply` would receive. */
export function manifests(): readonly Manifest[] {
  // Parse as Kubernetes does, which reads 0440 as octal.
  const documents = parseAllDocuments(readFileSync(join(DEPLOY_DIRECTORY, 'kubernetes.yaml'), 'utf8'), {
    version: '1.1',
  });
  return documents.map((each) => {
    if (each.errors[0] !== undefined) throw each.errors[0];
    return each.toJS() as Manifest;
  });
}

export function statefulSet(): StatefulSetManifest {
  const found = manifests().find(({ kind }) => kind === 'StatefulSet');
  if (found === undefined) throw new Error('kubernetes.yaml has no StatefulSet');
  return found as StatefulSetManifest;
}
