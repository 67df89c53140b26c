// Generated from ../../proto by 'pnpm generate'. Do not edit.
import * as $protobuf from "protobufjs/minimal.js";

/** Namespace smalti. */
export namespace smalti {

    /** Namespace entries. */
    namespace entries {

        /** Namespace v1. */
        namespace v1 {

            /** Represents an EntryMessage. */
            class EntryMessage {

                /**
                 * Constructs a new EntryMessage.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.entries.v1.EntryMessage.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** EntryMessage ask. */
                ask?: (smalti.entries.v1.Ask.$Properties|null);

                /** EntryMessage available. */
                available?: (smalti.entries.v1.Available.$Properties|null);

                /** EntryMessage fetch. */
                fetch?: (smalti.entries.v1.Fetch.$Properties|null);

                /** EntryMessage run. */
                run?: (smalti.entries.v1.Run.$Properties|null);

                /** EntryMessage unavailable. */
                unavailable?: (smalti.entries.v1.Unavailable.$Properties|null);

                /** EntryMessage body. */
                body?: ("ask"|"available"|"fetch"|"run"|"unavailable");

                /**
                 * Creates a new EntryMessage instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns EntryMessage instance
                 */
                static create(properties: smalti.entries.v1.EntryMessage.$Shape): smalti.entries.v1.EntryMessage & smalti.entries.v1.EntryMessage.$Shape;
                static create(properties?: smalti.entries.v1.EntryMessage.$Properties): smalti.entries.v1.EntryMessage;

                /**
                 * Encodes the specified EntryMessage message. Does not implicitly {@link smalti.entries.v1.EntryMessage.verify|verify} messages.
                 * @param message EntryMessage message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.entries.v1.EntryMessage.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes an EntryMessage message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.entries.v1.EntryMessage & smalti.entries.v1.EntryMessage.$Shape} EntryMessage
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.entries.v1.EntryMessage & smalti.entries.v1.EntryMessage.$Shape;
            }

            namespace EntryMessage {

                /** Properties of an EntryMessage. */
                interface $Properties {

                    /** EntryMessage ask */
                    ask?: (smalti.entries.v1.Ask.$Properties|null);

                    /** EntryMessage available */
                    available?: (smalti.entries.v1.Available.$Properties|null);

                    /** EntryMessage fetch */
                    fetch?: (smalti.entries.v1.Fetch.$Properties|null);

                    /** EntryMessage run */
                    run?: (smalti.entries.v1.Run.$Properties|null);

                    /** EntryMessage unavailable */
                    unavailable?: (smalti.entries.v1.Unavailable.$Properties|null);

                    /** EntryMessage body */
                    body?: ("ask"|"available"|"fetch"|"run"|"unavailable");

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Narrowed shape of an EntryMessage. */
                type $Shape = {
                  ask?: smalti.entries.v1.Ask.$Shape|null;
                  available?: smalti.entries.v1.Available.$Shape|null;
                  fetch?: smalti.entries.v1.Fetch.$Shape|null;
                  run?: smalti.entries.v1.Run.$Shape|null;
                  unavailable?: smalti.entries.v1.Unavailable.$Shape|null;
                  $unknowns?: Uint8Array[];
                } & (
                  ({ body?: undefined; ask?: null; available?: null; fetch?: null; run?: null; unavailable?: null }|{ body?: "ask"; ask: smalti.entries.v1.Ask.$Shape; available?: null; fetch?: null; run?: null; unavailable?: null }|{ body?: "available"; ask?: null; available: smalti.entries.v1.Available.$Shape; fetch?: null; run?: null; unavailable?: null }|{ body?: "fetch"; ask?: null; available?: null; fetch: smalti.entries.v1.Fetch.$Shape; run?: null; unavailable?: null }|{ body?: "run"; ask?: null; available?: null; fetch?: null; run: smalti.entries.v1.Run.$Shape; unavailable?: null }|{ body?: "unavailable"; ask?: null; available?: null; fetch?: null; run?: null; unavailable: smalti.entries.v1.Unavailable.$Shape })
                );
            }

            /** Represents an Ask. */
            class Ask {

                /**
                 * Constructs a new Ask.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.entries.v1.Ask.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Ask nonce. */
                nonce: number;

                /** Ask first. */
                first: number;

                /**
                 * Creates a new Ask instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Ask instance
                 */
                static create(properties: smalti.entries.v1.Ask.$Shape): smalti.entries.v1.Ask & smalti.entries.v1.Ask.$Shape;
                static create(properties?: smalti.entries.v1.Ask.$Properties): smalti.entries.v1.Ask;

                /**
                 * Encodes the specified Ask message. Does not implicitly {@link smalti.entries.v1.Ask.verify|verify} messages.
                 * @param message Ask message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.entries.v1.Ask.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes an Ask message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.entries.v1.Ask & smalti.entries.v1.Ask.$Shape} Ask
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.entries.v1.Ask & smalti.entries.v1.Ask.$Shape;
            }

            namespace Ask {

                /** Properties of an Ask. */
                interface $Properties {

                    /** Ask nonce */
                    nonce?: (number|null);

                    /** Ask first */
                    first?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of an Ask. */
                type $Shape = smalti.entries.v1.Ask.$Properties;
            }

            /** Represents an Available. */
            class Available {

                /**
                 * Constructs a new Available.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.entries.v1.Available.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Available nonce. */
                nonce: number;

                /** Available first. */
                first: number;

                /** Available last. */
                last: number;

                /** Available bytes. */
                bytes: number;

                /**
                 * Creates a new Available instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Available instance
                 */
                static create(properties: smalti.entries.v1.Available.$Shape): smalti.entries.v1.Available & smalti.entries.v1.Available.$Shape;
                static create(properties?: smalti.entries.v1.Available.$Properties): smalti.entries.v1.Available;

                /**
                 * Encodes the specified Available message. Does not implicitly {@link smalti.entries.v1.Available.verify|verify} messages.
                 * @param message Available message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.entries.v1.Available.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes an Available message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.entries.v1.Available & smalti.entries.v1.Available.$Shape} Available
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.entries.v1.Available & smalti.entries.v1.Available.$Shape;
            }

            namespace Available {

                /** Properties of an Available. */
                interface $Properties {

                    /** Available nonce */
                    nonce?: (number|null);

                    /** Available first */
                    first?: (number|null);

                    /** Available last */
                    last?: (number|null);

                    /** Available bytes */
                    bytes?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of an Available. */
                type $Shape = smalti.entries.v1.Available.$Properties;
            }

            /** Represents a Fetch. */
            class Fetch {

                /**
                 * Constructs a new Fetch.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.entries.v1.Fetch.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Fetch nonce. */
                nonce: number;

                /** Fetch id. */
                id: number;

                /** Fetch first. */
                first: number;

                /** Fetch last. */
                last: number;

                /** Fetch maxBytes. */
                maxBytes: number;

                /**
                 * Creates a new Fetch instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Fetch instance
                 */
                static create(properties: smalti.entries.v1.Fetch.$Shape): smalti.entries.v1.Fetch & smalti.entries.v1.Fetch.$Shape;
                static create(properties?: smalti.entries.v1.Fetch.$Properties): smalti.entries.v1.Fetch;

                /**
                 * Encodes the specified Fetch message. Does not implicitly {@link smalti.entries.v1.Fetch.verify|verify} messages.
                 * @param message Fetch message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.entries.v1.Fetch.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Fetch message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.entries.v1.Fetch & smalti.entries.v1.Fetch.$Shape} Fetch
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.entries.v1.Fetch & smalti.entries.v1.Fetch.$Shape;
            }

            namespace Fetch {

                /** Properties of a Fetch. */
                interface $Properties {

                    /** Fetch nonce */
                    nonce?: (number|null);

                    /** Fetch id */
                    id?: (number|null);

                    /** Fetch first */
                    first?: (number|null);

                    /** Fetch last */
                    last?: (number|null);

                    /** Fetch maxBytes */
                    maxBytes?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Fetch. */
                type $Shape = smalti.entries.v1.Fetch.$Properties;
            }

            /** Represents a Run. */
            class Run {

                /**
                 * Constructs a new Run.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.entries.v1.Run.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Run nonce. */
                nonce: number;

                /** Run id. */
                id: number;

                /** Run first. */
                first: number;

                /** Run prevTerm. */
                prevTerm: number;

                /** Run frames. */
                frames: Uint8Array;

                /**
                 * Creates a new Run instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Run instance
                 */
                static create(properties: smalti.entries.v1.Run.$Shape): smalti.entries.v1.Run & smalti.entries.v1.Run.$Shape;
                static create(properties?: smalti.entries.v1.Run.$Properties): smalti.entries.v1.Run;

                /**
                 * Encodes the specified Run message. Does not implicitly {@link smalti.entries.v1.Run.verify|verify} messages.
                 * @param message Run message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.entries.v1.Run.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes a Run message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.entries.v1.Run & smalti.entries.v1.Run.$Shape} Run
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.entries.v1.Run & smalti.entries.v1.Run.$Shape;
            }

            namespace Run {

                /** Properties of a Run. */
                interface $Properties {

                    /** Run nonce */
                    nonce?: (number|null);

                    /** Run id */
                    id?: (number|null);

                    /** Run first */
                    first?: (number|null);

                    /** Run prevTerm */
                    prevTerm?: (number|null);

                    /** Run frames */
                    frames?: (Uint8Array|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of a Run. */
                type $Shape = smalti.entries.v1.Run.$Properties;
            }

            /** Represents an Unavailable. */
            class Unavailable {

                /**
                 * Constructs a new Unavailable.
                 * @param [properties] Properties to set
                 */
                constructor(properties?: smalti.entries.v1.Unavailable.$Properties);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];

                /** Unavailable nonce. */
                nonce: number;

                /** Unavailable id. */
                id: number;

                /** Unavailable first. */
                first: number;

                /** Unavailable last. */
                last: number;

                /**
                 * Creates a new Unavailable instance using the specified properties.
                 * @param [properties] Properties to set
                 * @returns Unavailable instance
                 */
                static create(properties: smalti.entries.v1.Unavailable.$Shape): smalti.entries.v1.Unavailable & smalti.entries.v1.Unavailable.$Shape;
                static create(properties?: smalti.entries.v1.Unavailable.$Properties): smalti.entries.v1.Unavailable;

                /**
                 * Encodes the specified Unavailable message. Does not implicitly {@link smalti.entries.v1.Unavailable.verify|verify} messages.
                 * @param message Unavailable message or plain object to encode
                 * @param [writer] Writer to encode to
                 * @returns Writer
                 */
                static encode(message: smalti.entries.v1.Unavailable.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

                /**
                 * Decodes an Unavailable message from the specified reader or buffer.
                 * @param reader Reader or buffer to decode from
                 * @param [length] Message length if known beforehand
                 * @returns {smalti.entries.v1.Unavailable & smalti.entries.v1.Unavailable.$Shape} Unavailable
                 * @throws {Error} If the payload is not a reader or valid buffer
                 * @throws {$protobuf.util.ProtocolError} If required fields are missing
                 */
                static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): smalti.entries.v1.Unavailable & smalti.entries.v1.Unavailable.$Shape;
            }

            namespace Unavailable {

                /** Properties of an Unavailable. */
                interface $Properties {

                    /** Unavailable nonce */
                    nonce?: (number|null);

                    /** Unavailable id */
                    id?: (number|null);

                    /** Unavailable first */
                    first?: (number|null);

                    /** Unavailable last */
                    last?: (number|null);

                    /** Unknown fields preserved while decoding when enabled */
                    $unknowns?: Uint8Array[];
                }

                /** Shape of an Unavailable. */
                type $Shape = smalti.entries.v1.Unavailable.$Properties;
            }
        }
    }
}
