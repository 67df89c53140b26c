// Generated from ../../proto by 'pnpm generate'. Do not edit.

export class Reader {
    static create(bytes: Uint8Array): Reader;
    readonly pos: number;
    readonly len: number;
    uint32(): number;
}

export class Writer {
    static create(): Writer;
    finish(): Uint8Array;
    reset(): void;
}

/** Namespace smalti. */
export namespace smalti {

    /** Namespace client. */
    namespace client {

        /** Namespace v1. */
        namespace v1 {

            /** Represents a ClientFrame. */
            class ClientFrame {

                /**
                 * Constructs a new ClientFrame.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.ClientFrame.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** ClientFrame requests. */
                requests: smalti.client.v1.Request.$Properties[];

                /**
                 * Creates a new ClientFrame instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns ClientFrame instance
                 */
                static create(properties: smalti.client.v1.ClientFrame.$Shape): smalti.client.v1.ClientFrame & smalti.client.v1.ClientFrame.$Shape;
                static create(properties?: smalti.client.v1.ClientFrame.$Properties): smalti.client.v1.ClientFrame;
            }

            namespace ClientFrame {

                /** Properties of a ClientFrame. */
                interface $Properties {

                    /** ClientFrame requests */
                    requests?: (smalti.client.v1.Request.$Properties[]|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a ClientFrame. */
                type $Shape = {
                  requests?: smalti.client.v1.Request.$Shape[]|null;
                  $unknowns?: Uint8Array[];
                };
            }

            /** Represents a Request. */
            class Request {

                /**
                 * Constructs a new Request.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Request.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Request id. */
                id: number;

                /** Request write. */
                write?: (smalti.client.v1.Write.$Properties|null);

                /** Request read. */
                read?: (smalti.client.v1.Read.$Properties|null);

                /** Request hello. */
                hello?: (smalti.client.v1.Hello.$Properties|null);

                /** Request renew. */
                renew?: (string|null);

                /** Request openSession. */
                openSession?: (boolean|null);

                /** Request resumeSession. */
                resumeSession?: (Uint8Array|null);

                /** Request nextPages. */
                nextPages?: (number|null);

                /** Request holds. */
                holds?: (Uint8Array|null);

                /** Request reach. */
                reach?: (number|null);

                /** Request observe. */
                observe?: (Uint8Array|null);

                /** Request follow. */
                follow?: (smalti.client.v1.Follow.$Properties|null);

                /** Request credit. */
                credit?: (number|null);

                /** Request cancel. */
                cancel?: (boolean|null);

                /** Request ping. */
                ping?: (boolean|null);

                /** Request goodbye. */
                goodbye?: (boolean|null);

                /** Request publish. */
                publish?: (smalti.client.v1.Publish.$Properties|null);

                /** Request subscribe. */
                subscribe?: (Uint8Array|null);

                /** Request keepOpen. */
                keepOpen: boolean;

                /** Request body. */
                body?: ("write"|"read"|"hello"|"renew"|"openSession"|"resumeSession"|"nextPages"|"holds"|"reach"|"observe"|"follow"|"credit"|"cancel"|"ping"|"goodbye"|"publish"|"subscribe");

                /**
                 * Creates a new Request instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Request instance
                 */
                static create(properties: smalti.client.v1.Request.$Shape): smalti.client.v1.Request & smalti.client.v1.Request.$Shape;
                static create(properties?: smalti.client.v1.Request.$Properties): smalti.client.v1.Request;
            }

            namespace Request {

                /** Properties of a Request. */
                interface $Properties {

                    /** Request id */
                    id?: (number|null);

                    /** Request write */
                    write?: (smalti.client.v1.Write.$Properties|null);

                    /** Request read */
                    read?: (smalti.client.v1.Read.$Properties|null);

                    /** Request hello */
                    hello?: (smalti.client.v1.Hello.$Properties|null);

                    /** Request renew */
                    renew?: (string|null);

                    /** Request openSession */
                    openSession?: (boolean|null);

                    /** Request resumeSession */
                    resumeSession?: (Uint8Array|null);

                    /** Request nextPages */
                    nextPages?: (number|null);

                    /** Request holds */
                    holds?: (Uint8Array|null);

                    /** Request reach */
                    reach?: (number|null);

                    /** Request observe */
                    observe?: (Uint8Array|null);

                    /** Request follow */
                    follow?: (smalti.client.v1.Follow.$Properties|null);

                    /** Request credit */
                    credit?: (number|null);

                    /** Request cancel */
                    cancel?: (boolean|null);

                    /** Request ping */
                    ping?: (boolean|null);

                    /** Request goodbye */
                    goodbye?: (boolean|null);

                    /** Request publish */
                    publish?: (smalti.client.v1.Publish.$Properties|null);

                    /** Request subscribe */
                    subscribe?: (Uint8Array|null);

                    /** Request keepOpen */
                    keepOpen?: (boolean|null);

                    /** Request body */
                    body?: ("write"|"read"|"hello"|"renew"|"openSession"|"resumeSession"|"nextPages"|"holds"|"reach"|"observe"|"follow"|"credit"|"cancel"|"ping"|"goodbye"|"publish"|"subscribe");

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Narrowed shape of a Request. */
                type $Shape = {
                  id?: number|null;
                  write?: smalti.client.v1.Write.$Shape|null;
                  read?: smalti.client.v1.Read.$Shape|null;
                  hello?: smalti.client.v1.Hello.$Shape|null;
                  renew?: string|null;
                  openSession?: boolean|null;
                  resumeSession?: Uint8Array|null;
                  nextPages?: number|null;
                  holds?: Uint8Array|null;
                  reach?: number|null;
                  observe?: Uint8Array|null;
                  follow?: smalti.client.v1.Follow.$Shape|null;
                  credit?: number|null;
                  cancel?: boolean|null;
                  ping?: boolean|null;
                  goodbye?: boolean|null;
                  publish?: smalti.client.v1.Publish.$Shape|null;
                  subscribe?: Uint8Array|null;
                  keepOpen?: boolean|null;
                  $unknowns?: Uint8Array[];
                } & (
                  ({ body?: undefined; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "write"; write: smalti.client.v1.Write.$Shape; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "read"; write?: null; read: smalti.client.v1.Read.$Shape; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "hello"; write?: null; read?: null; hello: smalti.client.v1.Hello.$Shape; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "renew"; write?: null; read?: null; hello?: null; renew: string; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "openSession"; write?: null; read?: null; hello?: null; renew?: null; openSession: boolean; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "resumeSession"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession: Uint8Array; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "nextPages"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages: number; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "holds"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds: Uint8Array; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "reach"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach: number; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "observe"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe: Uint8Array; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "follow"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow: smalti.client.v1.Follow.$Shape; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "credit"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit: number; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "cancel"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel: boolean; ping?: null; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "ping"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping: boolean; goodbye?: null; publish?: null; subscribe?: null }|{ body?: "goodbye"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye: boolean; publish?: null; subscribe?: null }|{ body?: "publish"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish: smalti.client.v1.Publish.$Shape; subscribe?: null }|{ body?: "subscribe"; write?: null; read?: null; hello?: null; renew?: null; openSession?: null; resumeSession?: null; nextPages?: null; holds?: null; reach?: null; observe?: null; follow?: null; credit?: null; cancel?: null; ping?: null; goodbye?: null; publish?: null; subscribe: Uint8Array })
                );
            }

            /** Represents a Hello. */
            class Hello {

                /**
                 * Constructs a new Hello.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Hello.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Hello minVersion. */
                minVersion: number;

                /** Hello maxVersion. */
                maxVersion: number;

                /** Hello password. */
                password: string;

                /** Hello ticket. */
                ticket: string;

                /** Hello cluster. */
                cluster: string;

                /** Hello seen. */
                seen: number;

                /** Hello machine. */
                machine: string;

                /**
                 * Creates a new Hello instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Hello instance
                 */
                static create(properties: smalti.client.v1.Hello.$Shape): smalti.client.v1.Hello & smalti.client.v1.Hello.$Shape;
                static create(properties?: smalti.client.v1.Hello.$Properties): smalti.client.v1.Hello;
            }

            namespace Hello {

                /** Properties of a Hello. */
                interface $Properties {

                    /** Hello minVersion */
                    minVersion?: (number|null);

                    /** Hello maxVersion */
                    maxVersion?: (number|null);

                    /** Hello password */
                    password?: (string|null);

                    /** Hello ticket */
                    ticket?: (string|null);

                    /** Hello cluster */
                    cluster?: (string|null);

                    /** Hello seen */
                    seen?: (number|null);

                    /** Hello machine */
                    machine?: (string|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Hello. */
                type $Shape = smalti.client.v1.Hello.$Properties;
            }

            /** Represents a Write. */
            class Write {

                /**
                 * Constructs a new Write.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Write.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Write sequence. */
                sequence: number;

                /** Write through. */
                through: number;

                /** Write first. */
                first: boolean;

                /** Write command. */
                command: Uint8Array;

                /** Write fill. */
                fill: boolean;

                /** Write given. */
                given?: (Uint8Array|null);

                /** Write sentAtIndex. */
                sentAtIndex: number;

                /**
                 * Creates a new Write instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Write instance
                 */
                static create(properties: smalti.client.v1.Write.$Shape): smalti.client.v1.Write & smalti.client.v1.Write.$Shape;
                static create(properties?: smalti.client.v1.Write.$Properties): smalti.client.v1.Write;
            }

            namespace Write {

                /** Properties of a Write. */
                interface $Properties {

                    /** Write sequence */
                    sequence?: (number|null);

                    /** Write through */
                    through?: (number|null);

                    /** Write first */
                    first?: (boolean|null);

                    /** Write command */
                    command?: (Uint8Array|null);

                    /** Write fill */
                    fill?: (boolean|null);

                    /** Write given */
                    given?: (Uint8Array|null);

                    /** Write sentAtIndex */
                    sentAtIndex?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Write. */
                type $Shape = smalti.client.v1.Write.$Properties;
            }

            /** Represents a Read. */
            class Read {

                /**
                 * Constructs a new Read.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Read.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Read query. */
                query: Uint8Array;

                /** Read weak. */
                weak: boolean;

                /** Read maxAgeMs. */
                maxAgeMs?: (number|null);

                /** Read conditions. */
                conditions: boolean;

                /** Read paged. */
                paged: boolean;

                /** Read given. */
                given?: (Uint8Array|null);

                /**
                 * Creates a new Read instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Read instance
                 */
                static create(properties: smalti.client.v1.Read.$Shape): smalti.client.v1.Read & smalti.client.v1.Read.$Shape;
                static create(properties?: smalti.client.v1.Read.$Properties): smalti.client.v1.Read;
            }

            namespace Read {

                /** Properties of a Read. */
                interface $Properties {

                    /** Read query */
                    query?: (Uint8Array|null);

                    /** Read weak */
                    weak?: (boolean|null);

                    /** Read maxAgeMs */
                    maxAgeMs?: (number|null);

                    /** Read conditions */
                    conditions?: (boolean|null);

                    /** Read paged */
                    paged?: (boolean|null);

                    /** Read given */
                    given?: (Uint8Array|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Read. */
                type $Shape = smalti.client.v1.Read.$Properties;
            }

            /** Represents a Publish. */
            class Publish {

                /**
                 * Constructs a new Publish.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Publish.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Publish topic. */
                topic: Uint8Array;

                /** Publish payload. */
                payload: Uint8Array;

                /**
                 * Creates a new Publish instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Publish instance
                 */
                static create(properties: smalti.client.v1.Publish.$Shape): smalti.client.v1.Publish & smalti.client.v1.Publish.$Shape;
                static create(properties?: smalti.client.v1.Publish.$Properties): smalti.client.v1.Publish;
            }

            namespace Publish {

                /** Properties of a Publish. */
                interface $Properties {

                    /** Publish topic */
                    topic?: (Uint8Array|null);

                    /** Publish payload */
                    payload?: (Uint8Array|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Publish. */
                type $Shape = smalti.client.v1.Publish.$Properties;
            }

            /** Represents a Follow. */
            class Follow {

                /**
                 * Constructs a new Follow.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Follow.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Follow subject. */
                subject: Uint8Array;

                /** Follow merges. */
                merges: boolean;

                /** Follow contentOnly. */
                contentOnly: boolean;

                /** Follow index. */
                index?: (number|null);

                /** Follow ordinal. */
                ordinal?: (number|null);

                /** Follow credit. */
                credit: number;

                /**
                 * Creates a new Follow instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Follow instance
                 */
                static create(properties: smalti.client.v1.Follow.$Shape): smalti.client.v1.Follow & smalti.client.v1.Follow.$Shape;
                static create(properties?: smalti.client.v1.Follow.$Properties): smalti.client.v1.Follow;
            }

            namespace Follow {

                /** Properties of a Follow. */
                interface $Properties {

                    /** Follow subject */
                    subject?: (Uint8Array|null);

                    /** Follow merges */
                    merges?: (boolean|null);

                    /** Follow contentOnly */
                    contentOnly?: (boolean|null);

                    /** Follow index */
                    index?: (number|null);

                    /** Follow ordinal */
                    ordinal?: (number|null);

                    /** Follow credit */
                    credit?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Follow. */
                type $Shape = smalti.client.v1.Follow.$Properties;
            }

            /** Represents a NodeFrame. */
            class NodeFrame {

                /**
                 * Constructs a new NodeFrame.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.NodeFrame.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** NodeFrame replies. */
                replies: smalti.client.v1.Reply.$Properties[];

                /** NodeFrame applied. */
                applied: number;

                /** NodeFrame time. */
                time: number;

                /** NodeFrame online. */
                online: boolean;

                /** NodeFrame caughtUp. */
                caughtUp: number[];

                /** NodeFrame leadMs. */
                leadMs: number;

                /** NodeFrame machineVersion. */
                machineVersion: number;

                /** NodeFrame diverged. */
                diverged: boolean;

                /** NodeFrame stalled. */
                stalled: boolean;

                /**
                 * Creates a new NodeFrame instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns NodeFrame instance
                 */
                static create(properties: smalti.client.v1.NodeFrame.$Shape): smalti.client.v1.NodeFrame & smalti.client.v1.NodeFrame.$Shape;
                static create(properties?: smalti.client.v1.NodeFrame.$Properties): smalti.client.v1.NodeFrame;
            }

            namespace NodeFrame {

                /** Properties of a NodeFrame. */
                interface $Properties {

                    /** NodeFrame replies */
                    replies?: (smalti.client.v1.Reply.$Properties[]|null);

                    /** NodeFrame applied */
                    applied?: (number|null);

                    /** NodeFrame time */
                    time?: (number|null);

                    /** NodeFrame online */
                    online?: (boolean|null);

                    /** NodeFrame caughtUp */
                    caughtUp?: (number[]|null);

                    /** NodeFrame leadMs */
                    leadMs?: (number|null);

                    /** NodeFrame machineVersion */
                    machineVersion?: (number|null);

                    /** NodeFrame diverged */
                    diverged?: (boolean|null);

                    /** NodeFrame stalled */
                    stalled?: (boolean|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a NodeFrame. */
                type $Shape = {
                  replies?: smalti.client.v1.Reply.$Shape[]|null;
                  applied?: number|null;
                  time?: number|null;
                  online?: boolean|null;
                  caughtUp?: number[]|null;
                  leadMs?: number|null;
                  machineVersion?: number|null;
                  diverged?: boolean|null;
                  stalled?: boolean|null;
                  $unknowns?: Uint8Array[];
                };
            }

            /** Represents a Reply. */
            class Reply {

                /**
                 * Constructs a new Reply.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Reply.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Reply id. */
                id: number;

                /** Reply answer. */
                answer?: (smalti.client.v1.Answer.$Properties|null);

                /** Reply failure. */
                failure?: (smalti.client.v1.Failure.$Properties|null);

                /** Reply welcome. */
                welcome?: (smalti.client.v1.Welcome.$Properties|null);

                /** Reply change. */
                change?: (smalti.client.v1.Change.$Properties|null);

                /** Reply content. */
                content?: (smalti.client.v1.Answer.$Properties|null);

                /** Reply closing. */
                closing?: (smalti.client.v1.Failure.$Properties|null);

                /** Reply message. */
                message?: (Uint8Array|null);

                /** Reply lagged. */
                lagged?: (boolean|null);

                /** Reply origin. */
                origin: number;

                /** Reply number. */
                number: number;

                /** Reply body. */
                body?: ("answer"|"failure"|"welcome"|"change"|"content"|"closing"|"message"|"lagged");

                /**
                 * Creates a new Reply instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Reply instance
                 */
                static create(properties: smalti.client.v1.Reply.$Shape): smalti.client.v1.Reply & smalti.client.v1.Reply.$Shape;
                static create(properties?: smalti.client.v1.Reply.$Properties): smalti.client.v1.Reply;
            }

            namespace Reply {

                /** Properties of a Reply. */
                interface $Properties {

                    /** Reply id */
                    id?: (number|null);

                    /** Reply answer */
                    answer?: (smalti.client.v1.Answer.$Properties|null);

                    /** Reply failure */
                    failure?: (smalti.client.v1.Failure.$Properties|null);

                    /** Reply welcome */
                    welcome?: (smalti.client.v1.Welcome.$Properties|null);

                    /** Reply change */
                    change?: (smalti.client.v1.Change.$Properties|null);

                    /** Reply content */
                    content?: (smalti.client.v1.Answer.$Properties|null);

                    /** Reply closing */
                    closing?: (smalti.client.v1.Failure.$Properties|null);

                    /** Reply message */
                    message?: (Uint8Array|null);

                    /** Reply lagged */
                    lagged?: (boolean|null);

                    /** Reply origin */
                    origin?: (number|null);

                    /** Reply number */
                    number?: (number|null);

                    /** Reply body */
                    body?: ("answer"|"failure"|"welcome"|"change"|"content"|"closing"|"message"|"lagged");

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Narrowed shape of a Reply. */
                type $Shape = {
                  id?: number|null;
                  answer?: smalti.client.v1.Answer.$Shape|null;
                  failure?: smalti.client.v1.Failure.$Shape|null;
                  welcome?: smalti.client.v1.Welcome.$Shape|null;
                  change?: smalti.client.v1.Change.$Shape|null;
                  content?: smalti.client.v1.Answer.$Shape|null;
                  closing?: smalti.client.v1.Failure.$Shape|null;
                  message?: Uint8Array|null;
                  lagged?: boolean|null;
                  origin?: number|null;
                  number?: number|null;
                  $unknowns?: Uint8Array[];
                } & (
                  ({ body?: undefined; answer?: null; failure?: null; welcome?: null; change?: null; content?: null; closing?: null; message?: null; lagged?: null }|{ body?: "answer"; answer: smalti.client.v1.Answer.$Shape; failure?: null; welcome?: null; change?: null; content?: null; closing?: null; message?: null; lagged?: null }|{ body?: "failure"; answer?: null; failure: smalti.client.v1.Failure.$Shape; welcome?: null; change?: null; content?: null; closing?: null; message?: null; lagged?: null }|{ body?: "welcome"; answer?: null; failure?: null; welcome: smalti.client.v1.Welcome.$Shape; change?: null; content?: null; closing?: null; message?: null; lagged?: null }|{ body?: "change"; answer?: null; failure?: null; welcome?: null; change: smalti.client.v1.Change.$Shape; content?: null; closing?: null; message?: null; lagged?: null }|{ body?: "content"; answer?: null; failure?: null; welcome?: null; change?: null; content: smalti.client.v1.Answer.$Shape; closing?: null; message?: null; lagged?: null }|{ body?: "closing"; answer?: null; failure?: null; welcome?: null; change?: null; content?: null; closing: smalti.client.v1.Failure.$Shape; message?: null; lagged?: null }|{ body?: "message"; answer?: null; failure?: null; welcome?: null; change?: null; content?: null; closing?: null; message: Uint8Array; lagged?: null }|{ body?: "lagged"; answer?: null; failure?: null; welcome?: null; change?: null; content?: null; closing?: null; message?: null; lagged: boolean })
                );
            }

            /** Represents a Welcome. */
            class Welcome {

                /**
                 * Constructs a new Welcome.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Welcome.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Welcome version. */
                version: number;

                /** Welcome cluster. */
                cluster: string;

                /** Welcome maxCommandBytes. */
                maxCommandBytes: number;

                /** Welcome expiresInMs. */
                expiresInMs: number;

                /** Welcome principal. */
                principal: string;

                /**
                 * Creates a new Welcome instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Welcome instance
                 */
                static create(properties: smalti.client.v1.Welcome.$Shape): smalti.client.v1.Welcome & smalti.client.v1.Welcome.$Shape;
                static create(properties?: smalti.client.v1.Welcome.$Properties): smalti.client.v1.Welcome;
            }

            namespace Welcome {

                /** Properties of a Welcome. */
                interface $Properties {

                    /** Welcome version */
                    version?: (number|null);

                    /** Welcome cluster */
                    cluster?: (string|null);

                    /** Welcome maxCommandBytes */
                    maxCommandBytes?: (number|null);

                    /** Welcome expiresInMs */
                    expiresInMs?: (number|null);

                    /** Welcome principal */
                    principal?: (string|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Welcome. */
                type $Shape = smalti.client.v1.Welcome.$Properties;
            }

            /** Represents an Answer. */
            class Answer {

                /**
                 * Constructs a new Answer.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Answer.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Answer results. */
                results: Uint8Array[];

                /** Answer index. */
                index: number;

                /** Answer term. */
                term: number;

                /** Answer conditions. */
                conditions: Uint8Array;

                /** Answer more. */
                more: boolean;

                /** Answer receivers. */
                receivers: number;

                /**
                 * Creates a new Answer instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Answer instance
                 */
                static create(properties: smalti.client.v1.Answer.$Shape): smalti.client.v1.Answer & smalti.client.v1.Answer.$Shape;
                static create(properties?: smalti.client.v1.Answer.$Properties): smalti.client.v1.Answer;
            }

            namespace Answer {

                /** Properties of an Answer. */
                interface $Properties {

                    /** Answer results */
                    results?: (Uint8Array[]|null);

                    /** Answer index */
                    index?: (number|null);

                    /** Answer term */
                    term?: (number|null);

                    /** Answer conditions */
                    conditions?: (Uint8Array|null);

                    /** Answer more */
                    more?: (boolean|null);

                    /** Answer receivers */
                    receivers?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of an Answer. */
                type $Shape = smalti.client.v1.Answer.$Properties;
            }

            /** Represents a Failure. */
            class Failure {

                /**
                 * Constructs a new Failure.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Failure.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Failure code. */
                code: string;

                /** Failure message. */
                message: string;

                /** Failure outcome. */
                outcome: string;

                /** Failure retryable. */
                retryable: boolean;

                /** Failure details. */
                details: string;

                /** Failure reason. */
                reason?: (string|null);

                /** Failure isOpen. */
                isOpen: boolean;

                /**
                 * Creates a new Failure instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Failure instance
                 */
                static create(properties: smalti.client.v1.Failure.$Shape): smalti.client.v1.Failure & smalti.client.v1.Failure.$Shape;
                static create(properties?: smalti.client.v1.Failure.$Properties): smalti.client.v1.Failure;
            }

            namespace Failure {

                /** Properties of a Failure. */
                interface $Properties {

                    /** Failure code */
                    code?: (string|null);

                    /** Failure message */
                    message?: (string|null);

                    /** Failure outcome */
                    outcome?: (string|null);

                    /** Failure retryable */
                    retryable?: (boolean|null);

                    /** Failure details */
                    details?: (string|null);

                    /** Failure reason */
                    reason?: (string|null);

                    /** Failure isOpen */
                    isOpen?: (boolean|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Failure. */
                type $Shape = smalti.client.v1.Failure.$Properties;
            }

            /** Represents a Change. */
            class Change {

                /**
                 * Constructs a new Change.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.client.v1.Change.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Change index. */
                index: number;

                /** Change ordinal. */
                ordinal: number;

                /** Change member. */
                member?: (Uint8Array|null);

                /** Change value. */
                value?: (Uint8Array|null);

                /**
                 * Creates a new Change instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Change instance
                 */
                static create(properties: smalti.client.v1.Change.$Shape): smalti.client.v1.Change & smalti.client.v1.Change.$Shape;
                static create(properties?: smalti.client.v1.Change.$Properties): smalti.client.v1.Change;
            }

            namespace Change {

                /** Properties of a Change. */
                interface $Properties {

                    /** Change index */
                    index?: (number|null);

                    /** Change ordinal */
                    ordinal?: (number|null);

                    /** Change member */
                    member?: (Uint8Array|null);

                    /** Change value */
                    value?: (Uint8Array|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Change. */
                type $Shape = smalti.client.v1.Change.$Properties;
            }
        }
    }
}

export function encodeClientFrame(message: smalti.client.v1.ClientFrame.$Properties, writer?: Writer): Writer;

export function decodeClientFrame(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.ClientFrame & smalti.client.v1.ClientFrame.$Shape;

export function encodeRequest(message: smalti.client.v1.Request.$Properties, writer?: Writer): Writer;

export function decodeRequest(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Request & smalti.client.v1.Request.$Shape;

export function encodeHello(message: smalti.client.v1.Hello.$Properties, writer?: Writer): Writer;

export function decodeHello(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Hello & smalti.client.v1.Hello.$Shape;

export function encodeWrite(message: smalti.client.v1.Write.$Properties, writer?: Writer): Writer;

export function decodeWrite(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Write & smalti.client.v1.Write.$Shape;

export function encodeRead(message: smalti.client.v1.Read.$Properties, writer?: Writer): Writer;

export function decodeRead(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Read & smalti.client.v1.Read.$Shape;

export function encodePublish(message: smalti.client.v1.Publish.$Properties, writer?: Writer): Writer;

export function decodePublish(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Publish & smalti.client.v1.Publish.$Shape;

export function encodeFollow(message: smalti.client.v1.Follow.$Properties, writer?: Writer): Writer;

export function decodeFollow(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Follow & smalti.client.v1.Follow.$Shape;

export function encodeNodeFrame(message: smalti.client.v1.NodeFrame.$Properties, writer?: Writer): Writer;

export function decodeNodeFrame(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.NodeFrame & smalti.client.v1.NodeFrame.$Shape;

export function encodeReply(message: smalti.client.v1.Reply.$Properties, writer?: Writer): Writer;

export function decodeReply(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Reply & smalti.client.v1.Reply.$Shape;

export function encodeWelcome(message: smalti.client.v1.Welcome.$Properties, writer?: Writer): Writer;

export function decodeWelcome(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Welcome & smalti.client.v1.Welcome.$Shape;

export function encodeAnswer(message: smalti.client.v1.Answer.$Properties, writer?: Writer): Writer;

export function decodeAnswer(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Answer & smalti.client.v1.Answer.$Shape;

export function encodeFailure(message: smalti.client.v1.Failure.$Properties, writer?: Writer): Writer;

export function decodeFailure(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Failure & smalti.client.v1.Failure.$Shape;

export function encodeChange(message: smalti.client.v1.Change.$Properties, writer?: Writer): Writer;

export function decodeChange(reader: (Reader|Uint8Array), length?: number): smalti.client.v1.Change & smalti.client.v1.Change.$Shape;
